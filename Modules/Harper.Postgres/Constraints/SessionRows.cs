using System.Collections.Immutable;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;
using Harper.Core.Storage;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>
/// The rows of a database as a statement has them: its snapshot under the writes of its transaction. As in PostgreSQL, constraints see the rows that are hidden
/// from the caller too, and actions change them.
/// </summary>
/// <param name="sequences">Null: the statement draws no values.</param>
internal sealed class SessionRows(DatabaseName database, PgContext context, DataSession data, SequenceCalls? sequences) : RowSpace
{
    private static readonly WriteCondition Exists = new() { Match = [], Seen = [] };

    /// <summary>Stays empty.</summary>
    private static readonly RecentRows NoRows = new();

    private Dictionary<TableName, (IntentTable[] Intents, TableDefinition Stored)>? _intents;
    private (ReadOnlyMemory<byte> Values, double Version) _lastRead;
    private bool _hasMetExpiry;

    public PendingRows Pending { get; set; } = context.Pending;

    /// <summary>A lookup fails if its result depends on another transaction's write intents. A query's lookup must not.</summary>
    public bool AwaitsIntents { get; init; }

    /// <summary>Set for a pass over many rows, in which cursors replace the lookups by key.</summary>
    public Func<TableDefinition, NearbyRecords?>? ReaderOf { get; set; }

    public override DatabaseName Database => database;

    public override DatabaseSchema Schema => View.Catalog.Schema;

    public override IExpressions Expressions => field ??= PgExpressionDialect.OpenChecks(database, Schema, context.Host);

    public override IExpressions BudgetedExpressions => field ??= Expressions.WithBudget(RoutinePrecheck.WriteSeconds);

    public override IExpressions Defaults => field ??= PgExpressionDialect.OpenDefaults(database, Schema, context);

    /// <summary>False: this node has all rows of all its tables.</summary>
    public bool IsFiltered => data.Access.Databases.Find(database)?.Engine.Positions.RowFilters.IsEmpty == false;

    /// <summary>A foreign key may point at its tables from one of which this node does not even have the declaration.</summary>
    public bool MayLackTables => data.Access.Databases.Find(database) is { } found && data.Access.Writes.Agreed!.MayLackTables(found);

    public IKeySource HiddenKeys => field ??= data.Access.Writes.Keys.Hidden(data.Access.Databases.Require(database, 404));

    private IReadView View => field ??= ((IQueryScope)data).ViewWithHiddenRows(database);

    public override bool Expires(TableDefinition table, RecordKey key) => _hasMetExpiry && View.TryRead(table, key, out var stored)
        && stored.ExpiresAt is not null && !HasWritten(table, key);

    public override TableDefinition? Table(string name) => View.Catalog.Find(new TableName(name));

    public override EncodedRecord? Read(TableDefinition table, RecordKey key)
    {
        var own = Pending.Of(database, table.Name);
        if (own.Unseen.TryGetValue(key, out var unseen)) return unseen;
        if (!own.Rows.IsEmpty && own.Rows.TryGetValue(SqlKeyOf(table, key), out var written)) return written;
        if (ReadStored(table, key) is not { } stored) return null;
        _hasMetExpiry |= stored.ExpiresAt is not null;
        _lastRead = (stored.Record.Values, stored.Version);
        return stored.Record;
    }

    /// <param name="isOwn">Only the transaction's buffered rows count.</param>
    public bool Has(TableDefinition table, RecordKey key, bool isOwn) => !isOwn ? Read(table, key) is not null
        : Pending.Of(database, table.Name).Rows is { IsEmpty: false } own && own.GetValueOrDefault(SqlKeyOf(table, key)) is not null;

    /// <summary>Whether the transaction has inserted, updated or deleted a row.</summary>
    public bool HasWritten(TableDefinition table, RecordKey key) => Pending.Of(database, table.Name).Rows.ContainsKey(SqlKeyOf(table, key));

    /// <summary>The rows of the running statement have no locks yet. Replication ignores local locks, and DDL or intents may hide earlier writes.</summary>
    public override bool HasOnlyInserted(TableDefinition table) =>
        Pending.Schema is null && table.Declaration is { Placement.IsByCluster: true }
        && Pending.Of(database, table.Name) is { HasUpdates: false, Recent: not null } own
        && ReferenceEquals(own, context.Pending.Of(database, table.Name));

    /// <summary>The version of the stored row that was read last, or 0 for any other row.</summary>
    public double VersionOf(in EncodedRecord row) => row.Values.Equals(_lastRead.Values) ? _lastRead.Version : 0;

    /// <summary>The condition that a row is still as it was read.</summary>
    /// <param name="version">0 if it is not known.</param>
    /// <param name="columns">Those that were read. Null for all.</param>
    public WriteCondition ConditionOf(TableDefinition table, RecordKey key, in EncodedRecord row, double version, ImmutableArray<string>? columns)
    {
        if (columns is [] || table.Declaration!.IsTemporary) return Exists;

        // Merges, rewrites and the resolution of intents all break the link between a row's version and its values.
        if (!table.Declaration.Placement.IsByCluster || Pending.Schema is not null || !Schema.IntentTables.IsEmpty)
            return new WriteCondition { Match = [RecordTag.Of(row, columns)], Seen = columns };
        if (version == 0) version = VersionOf(row);
        return WriteCondition.AtVersion(version == 0 && Read(table, key) is { } again ? VersionOf(again) : version);
    }

    public override EncodedRecord? Committed(TableDefinition table, RecordKey key) => View.TryRead(table, key, out var stored) ? stored.Record : null;

    /// <summary>Whether the committed row has another version in another snapshot.</summary>
    public bool Differs(SessionRows other, TableDefinition table, RecordKey key) =>
        View.ReadRow(table, key)?.Latest != other.View.ReadRow(table, key)?.Latest;

    /// <summary>Whether the committed row was deleted or replaced as a whole between two snapshots.</summary>
    public bool IsReplaced(SessionRows other, TableDefinition table, RecordKey key) =>
        View.ReadRow(table, key)?.Base != other.View.ReadRow(table, key)?.Base;

    /// <summary>Whether a table may have been written since these rows were read.</summary>
    public bool HasChanged(TableDefinition table) => data.HasChanged(database, table.Name);

    /// <summary>Local constraints concern only the rows that this node has.</summary>
    public override bool HasAll(TableDefinition table) =>
        table.HasLocalConstraints || data.Access.Databases.Find(database)?.Engine.Positions.HasOnlySomeRows(table.Name) != true;

    /// <summary>A copy that outlives the snapshot, with the long texts that are stored beside the row.</summary>
    public EncodedRecord Detached(EncodedRecord row)
    {
        row = View.HasBlobs ? BlobValue.WithTexts(row, View.ReadContent) : row;
        return row with { Values = row.Values.ToArray() };
    }

    public override long Next(string sequence) => sequences is null ? throw PgError.NotServed("nextval in this place")
        : sequences.Next(new SequenceIn(database, Schema.Sequence(sequence) ?? throw MissingSequence(sequence)));

    /// <summary>A file repair can lose the declaration of a sequence and keep that of its table.</summary>
    private OperationError MissingSequence(string sequence)
    {
        data.Access.Databases.Find(database)?.RequireReplica(ReplicaUse.Read);
        return PgError.Of("42P01", $"relation \"{sequence}\" does not exist");
    }

    /// <summary>Whether the caller's rule by row lets it see a record. A table that its role may not read needs no rule.</summary>
    public bool Shows(TableDefinition table, RecordKey key, EncodedRecord record) =>
        data.Caller.Rules is null || !data.Caller.On(database, table.Name).Granted.HasFlag(Grants.Read)
        || data.Shows(data.Table(database, table.Name, Grants.Read), new VisibleRecord(key, record, 0, null));

    protected override IntentTable[] IntentsOn(TableDefinition table) =>
        Schema.IntentTables.IsEmpty && context.Pending.Intents is null ? [] : SourcesOf(table).Intents;

    protected override TableDefinition WithoutIntents(TableDefinition table) => SourcesOf(table).Stored;

    /// <summary>Only writes are retried, and a transaction with one snapshot would never see the complete index.</summary>
    protected override bool OnIncompleteIndex(TableDefinition table) => sequences is not null && !context.Settings.ReadsOneMoment;

    protected override (IReadOnlyList<RowForm> Forms, RecentRows Index) Written(TableDefinition table) =>
        Pending.Of(database, table.Name) is { Recent: { } index } own ? (own.Forms, index) : ([], NoRows);

    protected override IEnumerable<KeyedRow> Stored(TableDefinition table)
    {
        using var cursor = View.Scan(table);
        while (cursor.MoveNext())
        {
            context.Host.CheckDeadline();
            yield return new KeyedRow(cursor.Current.Key, cursor.Current.Record);
        }
    }

    protected override IEnumerable<RecordKey> Indexed(TableDefinition table, AttributeDefinition attribute, ReadOnlyMemory<byte> value)
    {
        // An index scan looks up each row, which a pass reads more cheaply itself.
        return (ReaderOf is null ? null : Entries(table, PrefixOf(table, attribute, value))) ?? Scan();

        IEnumerable<RecordKey> Scan()
        {
            using var cursor = View.ScanIndex(table, attribute, new IndexRange(value, To: value));
            while (cursor.MoveNext()) yield return cursor.Current.Key;
        }
    }

    protected override IEnumerable<RecordKey>? Entries(TableDefinition table, byte[] prefix) =>
        View.StoreOf(table) is { } store ? KeysBehind(prefix, () => store.Snapshot.Cursor(Family.Index)) : null;

    private static object SqlKeyOf(TableDefinition table, RecordKey key) => SqlCodec.Decode(ValueOf(table, key))!;

    private VisibleRecord? ReadStored(TableDefinition table, RecordKey key)
    {
        if (ReaderOf?.Invoke(table) is { } reader) return reader.Read(key);
        return View.TryRead(table, key, out var stored) ? stored : null;
    }

    /// <summary>Waiting for other intents would not change a transaction's snapshot, so there the check at the commit has to find them.</summary>
    private (IntentTable[] Intents, TableDefinition Stored) SourcesOf(TableDefinition table)
    {
        if ((_intents ??= []).TryGetValue(table.Name, out var known)) return known;
        var own = context.Pending.Intents;
        var others = WriteIntents.On(View.Catalog, table.Name).Where(one => WriteIntents.StateOf(one).Owner != own?.Owner);
        IntentTable[] intents =
        [
            .. (own?.On(table.Name) ?? []).Select(one => new IntentTable(one, Blocks: false)),
            .. others.Select(one => new IntentTable(one, Blocks: AwaitsIntents && data.Snapshot is null)),
        ];
        return _intents[table.Name] = (intents, table with { IgnoresIntents = true });
    }
}
