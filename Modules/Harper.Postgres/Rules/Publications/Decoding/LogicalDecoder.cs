using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>Turns a node's log into the transactions of some publications, each under the schema of its time (ADR 70).</summary>
internal sealed class LogicalDecoder(IDatabaseEngine engine, LogCursor log, ReplicationSlot slot, IReadOnlyList<string> publications)
{
    private readonly Dictionary<string, PublishedTable?> _tables = [];
    private DatabaseSchema _schema = engine.Catalog.Schema;
    private DatabaseCatalog? _checkedCatalog;

    /// <summary>All transactions up to this position of the slot have been returned.</summary>
    public double Position { get; private set; } = log.Position;

    /// <summary>The last of them that has changed more than a slot.</summary>
    public double LastWrite { get; private set; } = log.Position;

    /// <summary>The tables that are published now. Throws if the slot cannot serve them.</summary>
    public List<PublishedTable> CheckPublications()
    {
        var schema = engine.Catalog.Schema;
        if (FindMissing(schema) is { } missing) throw PublicationEdits.Missing(missing);
        var tables = schema.Tables.Select(table => PublishedTable.Find(schema, table.Name, publications)).OfType<PublishedTable>().ToList();
        if (tables.Find(table => !IsOrdered(table.Declaration)) is { } eventual)
        {
            throw PgError.NotServed(
                $"reading the eventually consistent table \"{eventual.Name}\" from a cluster slot",
                "publish a list of tables without it, drop it, or create a slot with harper.slot_scope = node");
        }

        RefuseShardedTables();
        return tables;
    }

    /// <summary>The sequence has no end.</summary>
    public IEnumerable<DecodedEvent> Read()
    {
        foreach (var pause in RewindSchema()) yield return pause;
        var hasBegun = false;
        while (true)
        {
            var entry = log.Next();
            RefuseShardedTables();
            if (entry is null)
            {
                yield return log.Pause;
                continue;
            }

            foreach (var step in Decode(entry))
            {
                if (!hasBegun && step is not DecodedEvent.Pause)
                {
                    hasBegun = true;
                    yield return new DecodedEvent.Begin(log.Position, entry.Stamp.Version);
                }

                yield return step;
            }

            if (log.HasPostponed) continue;
            Position = log.Position;
            if (!SlotStatus.IsSlotWrite(entry)) LastWrite = Position;
            if (hasBegun) yield return new DecodedEvent.Commit();
            hasBegun = false;
        }
    }

    private static IEnumerable<LoggedChange> CatalogChanges(LoggedTransaction entry) =>
        entry.Changes.TakeWhile(logged => logged.Change.Table == HiddenTables.Schema);

    private static bool IsStage(string key) => new SchemaRow(key, null).Table is { } table && HiddenTables.IsStage(table);

    private bool IsOrdered(TableDeclaration table) => slot.Node is not null || table.Placement.IsByCluster;

    /// <summary>A node that lacked the publication may have sharded a table. Its rule arrives without a log entry.</summary>
    private void RefuseShardedTables()
    {
        var catalog = engine.Catalog;
        if (ReferenceEquals(catalog, _checkedCatalog)) return;
        foreach (var table in catalog.Tables.Values.Where(table => !table.Allows(TableFeature.Publication)))
            if (PublishedTable.Find(catalog.Schema, table.Name.Value, publications) is not null) throw PublicationDependencies.Sharded(table.Name.Value);
        _checkedCatalog = catalog;
    }

    /// <summary>Gives each catalog row the old image of its first change after the start. Without later DDL, this reads one Raft commit.</summary>
    private IEnumerable<DecodedEvent> RewindSchema()
    {
        var versions = _schema.Versions.Where(row => !IsStage(row.Key)).ToList();
        var latest = versions.Select(row => row.Value).DefaultIfEmpty().Max();

        // A commit publishes its catalog before its log entry.
        while (engine.Positions is var positions && AgreedOrigin.LatestIn(positions.Through) < latest)
        {
            LogCursor.RequireComplete(positions, slot, Position);
            yield return new DecodedEvent.Pause(positions.Head);
        }

        HashSet<string>? changed = null;
        var end = engine.ReadLogBackwards(double.MaxValue, 1).Transactions.FirstOrDefault()?.Position ?? 0;
        for (var ahead = log.Fork(); changed is not { Count: 0 } && ahead.LogPosition < end;)
        {
            var entry = ahead.Next();
            if (entry is null) yield return ahead.Pause;
            if (entry is null || !AgreedOrigin.Is(entry.Stamp.Origin)) continue;
            changed ??= [.. versions.Where(row => row.Value >= entry.Stamp.Version).Select(row => row.Key)];
            foreach (var logged in CatalogChanges(entry))
            {
                var row = SchemaRow.Read(logged.Change.Key, logged.Images?.Before ?? EncodedRecord.Empty);
                if (changed.Remove(row.Key)) _schema = _schema.Replace(row.Key, row.Declaration);
            }
        }
    }

    private IEnumerable<DecodedEvent> Decode(LoggedTransaction entry)
    {
        var declared = CatalogChanges(entry).Select(logged => SchemaRow.Read(logged.Change.Key, logged.Change.Value)).ToList();
        var changes = ChangesIn(entry, committedAt: 0);
        if (declared is []) return new ChangeOrder().Sort(changes);

        var before = _schema;
        foreach (var row in declared.Where(row => !IsStage(row.Key))) _schema = _schema.Replace(row.Key, row.Declaration);
        if (!ReferenceEquals(before, _schema))
        {
            _tables.Clear();
            CheckPublications();
        }

        // A table under a new name may be one that was renamed and truncated.
        var mayRename = declared.Exists(row => row.Declaration is null && before.Declared.GetValueOrDefault(row.Key) is TableDeclaration);
        var tables = declared.Select(row => row.Declaration).OfType<TableDeclaration>().Where(IsSent).ToList();
        var replaced = tables.Where(table => IsReplaced(table, entry.Stamp.Version)).Select(table => Find(table.Name)!).ToList();
        var intents = tables.FindAll(table => table.Intents is { IsCommitted: true });
        if (intents is not []) changes = changes.Concat(Resolution(intents, entry.Stamp.Version));

        var truncated = replaced.FindAll(table => table.Publishes(PublishedOperations.Truncate) && MayHaveHadRows(table.Declaration));
        var rows = replaced.SelectMany(StagedRows).Concat(new ChangeOrder().Sort(changes));
        return truncated is [] ? rows : rows.Prepend(new DecodedEvent.Truncate(truncated));

        bool MayHaveHadRows(TableDeclaration table) => mayRename || before.Table(table.Name) is not null;

        bool IsSent(TableDeclaration table)
        {
            var hasOtherRows = IsReplaced(table, entry.Stamp.Version) && (MayHaveHadRows(table) || table.Life.Stage is not null);
            var changesRows = hasOtherRows || table.Intents is { IsCommitted: true };
            return (changesRows ? FindChanged(table.Name) : Find(table.Name)) is not null;
        }
    }

    /// <summary>Whether a commit has given a table other rows than the subscriber has.</summary>
    private static bool IsReplaced(TableDeclaration table, double version) =>
        table is { StagedAs: null, Life.IsRewrite: null } && (table.Life.Began == version || table.Life.SwappedAt == version);

    private PublishedTable? Find(string name)
    {
        if (_tables.TryGetValue(name, out var known) || HiddenTables.Has(new TableName(name))) return known;
        return _tables[name] = PublishedTable.Find(_schema, name, publications) is { } table && IsOrdered(table.Declaration) ? table : null;
    }

    /// <summary>Finds a table whose rows have changed. As in PostgreSQL, a missing publication is an error, because it might have included the table.</summary>
    private PublishedTable? FindChanged(string name)
    {
        if (Find(name) is { } published) return published;
        if (FindMissing(_schema) is not { } missing) return null;
        if (_schema.Table(name) is not { } table || !PublicationDeclaration.CanInclude(table) || !IsOrdered(table)) return null;
        throw PgError.Of("42704", $"publication \"{missing}\" did not exist when \"{name}\" was changed: "
            + "read the slot past that change without this publication, or drop the slot and copy the tables again");
    }

    private string? FindMissing(DatabaseSchema schema)
    {
        for (var i = 0; i < publications.Count; i++)
            if (schema.Publication(publications[i]) is null) return publications[i];
        return null;
    }

    /// <param name="only">Later DDL may have changed all other tables.</param>
    private IEnumerable<DecodedEvent> ChangesIn(LoggedTransaction entry, double committedAt, IEnumerable<TableDeclaration>? only = null)
    {
        foreach (var logged in entry.Changes)
        {
            var name = logged.Change.Table.Value;
            if (logged.Change.Kind == ChangeKind.Message || only?.Any(one => one.Name == name) == false || FindChanged(name) is not { } table) continue;
            if (logged.Images is not { } images)
            {
                // A change to an eventually consistent table is also logged if it was a duplicate, or is in quarantine.
                if (!table.Declaration.Placement.IsByCluster || !AgreedOrigin.Is(entry.Stamp.Origin)) continue;
                throw LogCursor.Invalidated(slot, $"this node's log lacks the old rows of \"{name}\"");
            }

            if (images.CommittedAt == committedAt && (images.Before ?? images.After) is not null)
                yield return new DecodedEvent.RowChange(table, images.Before, images.After);
        }
    }

    /// <summary>Reads ahead until the leader has applied and dropped the intent tables of a large transaction.</summary>
    private IEnumerable<DecodedEvent> Resolution(List<TableDeclaration> intents, double committedAt)
    {
        var open = intents.ToDictionary(table => table.RowKey);
        for (var ahead = log.Fork(); open.Count > 0;)
        {
            if (ahead.Next() is not { } entry)
            {
                yield return ahead.Pause;
                continue;
            }

            foreach (var change in ChangesIn(entry, committedAt, open.Values)) yield return change;
            foreach (var logged in CatalogChanges(entry))
                if (logged.Change.Kind == ChangeKind.Delete) open.Remove(SchemaRow.KeyOf(logged.Change.Key));
        }
    }

    /// <summary>The rows with which a table was swapped in. They precede the commit in the log.</summary>
    private IEnumerable<DecodedEvent> StagedRows(PublishedTable table)
    {
        var life = table.Declaration.Life;
        if (life.Stage is not { } stage) yield break;
        if (HiddenTables.HoldsIntents(new TableName(stage)))
            throw LogCursor.Invalidated(slot, $"\"{table.Name}\" was published during the commit of a bulk load");
        var renaming = FormerNames.RenamingOf(DeclaredTables.Pending(table.Declaration, stored: null));
        for (var earlier = log.Before(life.Began); earlier.Position < log.Position;)
        {
            var entry = earlier.Next();
            if (entry is null) yield return earlier.Pause;
            foreach (var logged in entry?.Changes ?? [])
            {
                if (logged.Change.Table.Value == stage)
                    yield return new DecodedEvent.RowChange(table, null, renaming?.ApplyToPut(logged.Change.Value) ?? logged.Change.Value);
            }
        }
    }
}
