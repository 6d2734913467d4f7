using System.Collections.Immutable;

namespace Harper.Core.Schema;

[Flags]
internal enum PublishedOperations { None = 0, Insert = 1, Update = 2, Delete = 4, Truncate = 8, All = 15 }

/// <summary>A set of tables whose changes replication slots can send (ADR 70).</summary>
/// <param name="Name">Begins with <see cref="Prefix"/>, because publications share neither names nor locks with relations.</param>
internal sealed record PublicationDeclaration(string Name) : Declaration(Name)
{
    internal const string Prefix = "publication/";

    public bool HasAllTables { get; init; }

    /// <summary>The name prefixes of the schemas whose tables are all included.</summary>
    public ImmutableList<string> Schemas { get; init; } = [];

    /// <summary>The tables that were added by name, each with the numbers in its column list. An empty list means all columns.</summary>
    public ImmutableDictionary<string, ImmutableArray<int>> Tables { get; init; } = ImmutableDictionary<string, ImmutableArray<int>>.Empty;

    public PublishedOperations Operations { get; init; } = PublishedOperations.All;

    internal string ShortName => Name[Prefix.Length..];

    internal override string RowKey => Name;

    public static bool CanInclude(TableDeclaration table) =>
        table is { StagedAs: null, IsTemporary: false, IsMaterializedView: false, Placement.HasAllRowsOnEachNode: true };

    public bool Includes(TableDeclaration table, DatabaseSchema schema) => CanInclude(table) && Selects(table.Name, schema);

    public bool Selects(string table, DatabaseSchema schema) =>
        HasAllTables || Tables.ContainsKey(table) || (!Schemas.IsEmpty && Schemas.Contains(schema.PrefixOf(table)));

    /// <summary>As in PostgreSQL, the subscriber computes generated columns itself.</summary>
    public IEnumerable<ColumnDeclaration> ColumnsOf(TableDeclaration table)
    {
        var listed = Tables.GetValueOrDefault(table.Name, []);
        return table.Columns.Where(column => column.Generated is null && (listed.IsEmpty || listed.Contains(column.Number)));
    }
}
