using System.Text.RegularExpressions;

namespace Harper.Core.Sql.Postgres;

/// <summary>A routine runs with the default collation, whereas in PostgreSQL its variables inherit that of its arguments.</summary>
internal static partial class ArgumentCollation
{
    /// <summary>Refuses a call whose result may depend on that. The whole text of a body counts, since EXECUTE may run its strings.</summary>
    public static void Check(PgRoutine routine, Typed[] arguments, PgCatalog catalog, int at)
    {
        if (Collation.Of(arguments) is not { Name: not Collation.Default } collation) return;
        var routines = catalog.Routines.Values.ToLookup(one => one.Name, StringComparer.OrdinalIgnoreCase);
        HashSet<string> seen = [];
        Queue<PgRoutine> open = new([routine]);
        while (open.TryDequeue(out var next))
        {
            foreach (var word in Word().Matches(next.Declared.Body).Select(match => match.Value.ToLowerInvariant()).Where(seen.Add))
            {
                if (word is "~" or "ilike" or "similar" || PgFunction.Named(word + Collation.AsciiSuffix).Any())
                {
                    throw PgError.NotServed(
                        $"passing COLLATE \"{collation.Name}\" to {routine.Name}, which uses {word},",
                        "pass the argument with COLLATE \"default\", and write COLLATE in the body", at);
                }

                foreach (var callee in routines[word]) open.Enqueue(callee);
            }
        }
    }

    [GeneratedRegex(@"\w+|~")]
    private static partial Regex Word();
}
