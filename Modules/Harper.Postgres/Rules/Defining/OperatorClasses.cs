namespace Harper.Core.Sql.Postgres;

/// <summary>Recognizes the names of PostgreSQL's operator classes, which consist of a type, perhaps a variant, and <c>_ops</c>.</summary>
internal static class OperatorClasses
{
    private static readonly string[] Endings = ["_ops", "_pattern_ops", "_path_ops", "_bloom_ops", "_minmax_ops", "_minmax_multi_ops", "_inclusion_ops"];

    public static bool IsKnown(string name) => Endings
        .Where(ending => name.EndsWith(ending, StringComparison.Ordinal))
        .Select(ending => name[..^ending.Length])
        .Any(type => type is "array" or "enum" or "record" or "range" || PgType.Find(type) is not null);
}
