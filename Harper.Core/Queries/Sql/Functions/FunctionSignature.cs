using Harper.Core.Sql.Postgres;

namespace Harper.Core.Sql.Functions;

/// <summary>Identifies one overload of a typed function, in every statement and on every node (ADR 49).</summary>
/// <param name="Modifier">What else determines the function, such as the precision of a cast.</param>
internal sealed record FunctionSignature(string Name, PgType[] Arguments, PgType Result, string Modifier = "")
{
    public IEnumerable<PgType> Types => Arguments.Append(Result);

    public bool Equals(FunctionSignature? other) =>
        other is not null && (Name, Result, Modifier) == (other.Name, other.Result, other.Modifier)
        && Arguments.AsSpan().SequenceEqual(other.Arguments);

    public override int GetHashCode() => HashCode.Combine(Name, Arguments is [var first, ..] ? first : null, Result, Modifier);

    /// <summary>The id of the function, such as <c>(+ int4 int4 int4)</c>.</summary>
    public override string ToString()
    {
        var name = Modifier.Length == 0 ? Name : $"{Name} {Modifier}";
        return $"({name} {string.Join(' ', Array.ConvertAll(Arguments, type => type.Id))} {Result.Id})";
    }
}
