using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;

namespace Harper.Core.Backups;

/// <summary>
/// Creates and drops tables while a log is replayed. The log has no entries for the schema, but the later state remembers every table that it ever had, with
/// the times of its creation and of its drop.
/// </summary>
internal sealed class TableReplay
{
    private readonly IDatabaseEngine _database;
    private readonly double _untilMs;

    /// <summary>For each name, the table that has it at this point of the replay, and those that follow it.</summary>
    private readonly Dictionary<TableName, Queue<StoredTable>> _lives;

    public TableReplay(IDatabaseEngine database, IEnumerable<StoredTable> later, double untilMs)
    {
        (_database, _untilMs) = (database, untilMs);

        // What SQL has declared is in the log.
        _lives = later.Where(table => !table.Definition.IsOfSql && !(table.DroppedAt <= database.Positions.Head)).OrderBy(table => table.Definition.Id)
            .GroupBy(table => table.Definition.Name).ToDictionary(lives => lives.Key, lives => new Queue<StoredTable>(lives));
    }

    /// <summary>Makes the tables of a transaction what they were when it was committed.</summary>
    public void Prepare(Transaction transaction, double position)
    {
        foreach (var name in NamedBy(transaction.Changes)) Prepare(name, position, transaction.Stamp.Version);
    }

    /// <summary>The tables that some changes write to or declare.</summary>
    public static IEnumerable<TableName> NamedBy(IEnumerable<Change> changes) => changes.Select(change => change.Table).Union(SchemaRow.TablesIn(changes));

    public void Prepare(TableName name, double position, double version)
    {
        if (LifeAt(name, position) is { } table && _database.Catalog.Find(name) is null && version >= table.Definition.Began) Ensure(table);
    }

    /// <summary>Whether the table may have to be made or dropped before a change at this position.</summary>
    public bool IsDue(TableName name, double position) =>
        _lives.TryGetValue(name, out var lives) && lives.TryPeek(out var table) && (table.DroppedAt <= position || _database.Catalog.Find(name) is null);

    /// <summary>Does what no transaction needed: empty tables, attributes without values, drops.</summary>
    public void Finish()
    {
        foreach (var name in _lives.Keys)
        {
            if (LifeAt(name, _untilMs) is not { } table || (table.Definition.Born > _untilMs && _database.Catalog.Find(name) is null)) continue;
            Ensure(table);
            foreach (var dropped in table.DroppedAttributes)
                if (dropped.Life.At <= _untilMs && _database.Catalog.Find(name)?.Find(dropped.Name) is not null)
                    Edit(new SchemaEdit.DropAttribute(name, dropped.Name), dropped.Life.At);
        }
    }

    /// <summary>After <see cref="Finish"/>. The log does not say when an index was asked for, and one too many changes no answer.</summary>
    public void AddOwnIndexes()
    {
        foreach (var name in _lives.Keys)
        {
            if (LifeAt(name, _untilMs) is not { } table || _database.Catalog.Find(name) is null) continue;
            foreach (var index in table.Definition.Indexes.Where(index => index.IsOwn))
                Edit(new SchemaEdit.WantIndex(name, index, IsWanted: true), _untilMs);
        }
    }

    /// <summary>The attributes that may not come back as they were, because a drop forgets their rules, and a new start forgets the drop.</summary>
    /// <param name="saved">The tables from which the replay begins.</param>
    public static IEnumerable<(TableName Table, string Attribute, bool IsLeftOut)> InDoubt(DatabaseCatalog saved, IEnumerable<StoredTable> later, double untilMs)
    {
        foreach (var table in later.Where(table => table.Definition.Born <= untilMs && !(table.DroppedAt <= untilMs)))
        {
            var definition = table.Definition;
            var before = saved.Find(definition.Name) is { } same && same.Born == definition.Born ? same : null;
            foreach (var (name, life) in table.DroppedAttributes)
                if (life.Born <= untilMs && life.At > untilMs && before?.Find(name) is null) yield return (definition.Name, name, true);
            foreach (var attribute in definition.Attributes)
                if (attribute.Born > untilMs && before?.Find(attribute.Name) is not null) yield return (definition.Name, attribute.Name, false);
        }
    }

    /// <summary>Drops the tables of this name whose time is over, and returns the next one.</summary>
    private StoredTable? LifeAt(TableName name, double position)
    {
        if (!_lives.TryGetValue(name, out var lives)) return null;
        for (; lives.TryPeek(out var table); lives.Dequeue())
        {
            if (table.DroppedAt is not { } dropped || dropped > position) return table;
            // Changes of the schema move no position, so the database may have the successor already.
            if (_database.Catalog.Find(name)?.Born > table.Definition.Born) continue;
            Ensure(table);
            if (_database.Catalog.Find(name) is not null) Edit(new SchemaEdit.DropTable(name), dropped);
        }
        return null;
    }

    /// <summary>The table comes as from a peer first, because only so it keeps its time of creation.</summary>
    private void Ensure(StoredTable table)
    {
        var definition = table.Definition;
        var spec = TableSpec.Of(definition) with
        {
            Attributes = [.. definition.Attributes.Where(Existed).Select(attribute => attribute with { IsUnique = WasUnique(attribute) })],
            Born = definition.Born,
            Began = definition.Began,
            Ruled = definition.Ruled <= _untilMs ? definition.Ruled : 0,
            AgreedSince = definition.AgreedSince <= _untilMs ? definition.AgreedSince : 0,
        };
        var isNew = _database.Catalog.Find(spec.Name) is null;
        Edit(new SchemaEdit.EnsureTable(spec, Declared: false), _untilMs);
        if (table.Declared && _database.Catalog.Find(spec.Name) is { } present && (isNew || present.Born == definition.Born))
            Edit(new SchemaEdit.EnsureTable(spec, Declared: true), _untilMs);

        // Under older rules two records may have had the same value.
        bool WasUnique(AttributeDefinition attribute) => attribute.IsUnique && (Math.Max(definition.AgreedSince, definition.Ruled) <= _untilMs
            || _database.Catalog.Find(definition.Name)?.Find(attribute.Name) is { IsUnique: true });

        // An attribute that a record brought has no time and no rules. It comes back with that record.
        bool Existed(AttributeDefinition attribute) => attribute.Born > 0
            ? attribute.Born <= _untilMs
            : definition.SchemaDefined || attribute != new AttributeDefinition(attribute.Id, attribute.Name, Indexed: true);
    }

    private void Edit(SchemaEdit edit, double now) => LogReplay.Commit(_database, new CommitRequest.Schema([edit]), now);
}
