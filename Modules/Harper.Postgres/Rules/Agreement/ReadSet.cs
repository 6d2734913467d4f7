using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>What a serializable transaction, or one of its subtransactions, has read.</summary>
internal sealed class ReadSet
{
    /// <summary>For each table the spans that were read, or null for the whole table.</summary>
    public Dictionary<(DatabaseName Database, TableName Table), HashSet<ReadSpan>?> Tables { get; } = [];

    /// <param name="spans">Null for the whole table.</param>
    public void Add(DatabaseName database, TableDefinition table, List<ReadSpan>? spans)
    {
        if (spans is not [] && table.Declaration is not { IsTemporary: true }) Add((database, table.Name), table.IsPending ? null : spans);
    }

    /// <summary>Adds the rows that a write has found, and those that its constraints have searched for.</summary>
    public void Add(RequiredLocks write)
    {
        foreach (var (wanted, table, purpose, _) in write.Held.Concat(write.Conflicts))
            if (purpose != LockPurpose.TableOrValue) Add(write.Database, table, [ReadSpan.OfKey(table, wanted.Key)]);
        foreach (var search in write.Lookups) Add(write.Database, search.Table, ReadSpan.Of(search) is { } span ? [span] : null);
    }

    /// <summary>Adds all that a write to a table can have read, for a statement that does not keep its keys.</summary>
    public void AddWithRelated(DatabaseName database, TableDeclaration table, DatabaseSchema schema)
    {
        var children = schema.ReferencesTo(table.Name).Select(reference => reference.Child.Name);
        foreach (var name in table.ForeignKeys.Select(key => key.Table).Concat(children).Append(table.Name))
            Add((database, new TableName(name)), spans: null);
    }

    public void Add(ReadSet other)
    {
        foreach (var (table, spans) in other.Tables) Add(table, spans);
    }

    private void Add((DatabaseName, TableName) table, IEnumerable<ReadSpan>? spans)
    {
        if (!Tables.TryGetValue(table, out var known)) known = [];
        known?.UnionWith(spans ?? []);
        Tables[table] = spans is null || known?.Count > ReadSpan.MaxOfTable ? null : known;
    }
}
