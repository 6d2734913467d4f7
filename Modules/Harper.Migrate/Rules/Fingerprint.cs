namespace Harper.Migrate;

/// <summary>The source's schema at one time.</summary>
/// <param name="Objects">A hash of each object's definition.</param>
internal sealed record Fingerprint(Dictionary<string, string> Objects, Dictionary<string, ColumnVersion> Columns)
{
    public List<string> ChangedIn(Fingerprint later) =>
    [
        .. Objects.Keys.Union(later.Objects.Keys)
            .Where(name => Objects.GetValueOrDefault(name) != later.Objects.GetValueOrDefault(name)).Order(StringComparer.Ordinal),
    ];

    /// <summary>ALTER COLUMN TYPE with USING can change all values and no definition. It replaces both the column's catalog row and the table's file.</summary>
    public List<string> RewrittenIn(Fingerprint later) =>
    [
        .. Columns.Keys
            .Where(name => later.Columns.TryGetValue(name, out var now) && now.FileNode != Columns[name].FileNode && now.Xmin != Columns[name].Xmin)
            .Order(StringComparer.Ordinal),
    ];
}

/// <param name="FileNode">The table's <c>relfilenode</c>.</param>
/// <param name="Xmin">The transaction that wrote the column's row in <c>pg_attribute</c>.</param>
/// <param name="HasMissingValue">The column was added with a default. Any rewrite then updates its catalog row, even VACUUM FULL.</param>
internal sealed record ColumnVersion(string FileNode, string Xmin, bool HasMissingValue);
