namespace Harper.Core.Schema;

/// <summary>
/// A stored expression or view qualifies each call with the id of its routine, as in <c>"routine:ID".total(price)</c>. The call then keeps
/// its meaning under any search path, after a rename, and when an overload is added.
/// </summary>
internal static class RoutineReferences
{
    private const string Prefix = "routine:";
    private const int IdLength = 32;

    public static string QualifierOf(string id) => $"\"{Prefix}{id}\"";

    public static string? IdOf(string qualifier) =>
        qualifier.Length == Prefix.Length + IdLength && qualifier.StartsWith(Prefix, StringComparison.Ordinal) ? qualifier[Prefix.Length..] : null;

    public static IEnumerable<string> IdsIn(string? text) => text?.Contains(Prefix, StringComparison.Ordinal) != true ? [] :
        from rest in text.Split('"' + Prefix).Skip(1)
        where rest.IndexOf("\".", StringComparison.Ordinal) == IdLength
        select rest[..IdLength];
}
