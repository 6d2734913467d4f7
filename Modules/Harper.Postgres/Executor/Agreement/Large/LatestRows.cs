using Harper.Actors.Operations.Sql;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>The latest rows of a database under a large transaction's own intents, for one batch or one pass of checks.</summary>
internal sealed class LatestRows : IDisposable
{
    private readonly LargeScope _scope;
    private readonly OwnIntents? _own;
    private readonly IReadView _view;
    private readonly Dictionary<TableName, NearbyRecords> _readers = [];
    private readonly HashSet<RecordKey> _claimed = [];

    /// <summary>The unused keys after the first claimed one. Most loads append, so one seek replaces a lookup for each row.</summary>
    private (RecordKey After, RecordKey? Before)? _gap;

    /// <param name="pending">Its buffered rows count for constraints, but not for <see cref="Read"/>.</param>
    public LatestRows(LargeScope scope, PendingRows pending, SequenceCalls? sequences = null)
    {
        // The version is read first, so that the snapshot has at least that.
        Version = scope.Version;
        _scope = scope;
        _own = pending.Intents;
        Host = TransactionHosts.Open(scope.Parts, scope.Caller, scope.Text, pending, scope.Cancellation);
        Context = new PgContext(Host, scope.Transaction.Settings, scope.Transaction.Began)
        {
            Pending = pending,
            Sequences = sequences,
            Notifications = scope.Transaction.Notifications,
        };
        Constraints = new PgConstraints(scope.Database.Name, Context, sequences);
        Constraints.Rows.MayRepeatRows = true;
        _view = Host.Scope.ViewWithHiddenRows(scope.Database.Name);
    }

    public double Version { get; }

    public SqlHost Host { get; }

    public PgContext Context { get; }

    public PgConstraints Constraints { get; }

    public ConstraintJudge Judge => Constraints.Judge;

    /// <summary>The expiry times of the rows that were read, which an update keeps.</summary>
    public Dictionary<RecordKey, double> Expiries { get; } = [];

    public TableDefinition Table(TableName name) =>
        _view.Catalog.Find(name) is { Declaration: not null } table ? table : throw PgTransaction.Overtaken();

    /// <inheritdoc cref="ReadSet.AddWithRelated"/>
    public void NoteWrite(TableName table) =>
        _scope.Transaction.Isolation?.LockedReads?.AddWithRelated(_scope.Database.Name, Table(table).Declaration!, Judge.Rows.Schema);

    public IntentPolicy? PolicyOf(TableName table) => IntentPolicy.Of(_scope, table);

    /// <summary>Finds the rows that a policy hides from the caller too.</summary>
    public VisibleRecord? Read(TableDefinition table, RecordKey key)
    {
        var record = ReaderOf(table).Read(key);
        if (record?.ExpiresAt is { } time) Expiries[key] = time;
        return record;
    }

    /// <summary>Lets constraints read with cursors too. A pass over many rows mostly visits them in key order.</summary>
    public void BeginPass() => Constraints.Rows.ReaderOf = table => table is { IsAgreed: true, Declaration.Intents: null } ? ReaderOf(table) : null;

    /// <summary>An intent is a complete row, and cannot refer to a text that is stored beside the old one.</summary>
    public EncodedRecord WithTexts(EncodedRecord row) => _view.HasBlobs ? BlobValue.WithTexts(row, _view.ReadContent) : row;

    public bool HasOwnIntent(TableName table, RecordKey key) => _own is not null && HasIntent(_own.On(table), key);

    public bool HasIntent(IEnumerable<TableDefinition> intentTables, RecordKey key) => intentTables.Any(intents => _view.ReadRow(intents, key) is not null);

    public IEnumerable<TableDefinition> CommittedIntents(TableName table) =>
        WriteIntents.On(_view.Catalog, table).Where(intents => WriteIntents.StateOf(intents).IsCommitted);

    /// <summary>False if a row has this key, or if it was claimed before. All calls name the same table.</summary>
    public bool TryClaim(TableDefinition table, RecordKey key)
    {
        if (!_claimed.Add(key)) return false;
        var (after, before) = _gap ??= (key, NextKey(table, key));
        var isInGap = key.CompareTo(after) > 0 && (before is null || key.CompareTo(before.Value) < 0);
        return isInGap || !_view.TryRead(table, key, out _);
    }

    /// <summary>The net effect of buffered writes on rows, given their last forms.</summary>
    /// <param name="inserted">The keys that were inserted, and so do not keep the expiry of a deleted row.</param>
    /// <param name="conditions">The writes whose conditions the leader would have checked at the commit.</param>
    public List<RowChange> ChangesOf(TableName name, List<RowForm> forms, HashSet<RecordKey> inserted, ILookup<RecordKey, LocalWrite> conditions)
    {
        var table = Table(name);
        var form = table.Declaration!.FormWithDefaults();
        List<RowChange> changes = [];
        foreach (var (key, after) in forms)
        {
            var stored = Read(table, key);
            if (inserted.Contains(key)) Expiries.Remove(key);
            if (after is { } row) Judge.CheckRow(table.Declaration!, row);
            if (stored is null && after is null) continue;
            foreach (var write in conditions[key])
            {
                if (write.Mode == WriteMode.Insert && stored is not null) throw Constraints.KeyTaken(table, key);
                if (write.Form != form || !write.Condition!.Holds(stored?.Record, stored?.Version ?? 0)) throw PgTransaction.Overtaken();
            }

            changes.Add(new RowChange(table, key, stored?.Record, after));
        }

        return changes;
    }

    /// <summary>The transaction's latest intent for each row of a table, with the deletions, as writes to another intent table.</summary>
    public IEnumerable<LocalWrite> CopyIntents(TableName table, TableName to)
    {
        using var intents = new IntentKeyScan([.. _own!.On(table).Reverse().Select(one => _view.Scan(one))], descending: false) { ShowsDeletions = true };
        while (intents.MoveNext())
        {
            var (key, row) = (new RecordKey(intents.Current.Key.Span.ToArray()), intents.Current.Record);
            yield return new LocalWrite(to, key, WriteMode.Update, row with { Values = row.Values.ToArray() }, ExpiresAt: intents.Current.ExpiresAt);
        }
    }

    /// <summary>Deleted rows count.</summary>
    public bool HasStoredRows(TableDefinition table)
    {
        using var rows = _view.ScanRows(table);
        return rows.MoveNext();
    }

    public void Dispose()
    {
        foreach (var reader in _readers.Values) reader.Dispose();
        Host.Dispose();
    }

    private NearbyRecords ReaderOf(TableDefinition table)
    {
        if (_readers.TryGetValue(table.Name, out var reader)) return reader;
        var intents = CommittedIntents(table.Name).Concat(_own?.On(table.Name) ?? []);
        return _readers[table.Name] = new NearbyRecords(_view, table, intents);
    }

    /// <summary>Deleted rows count, because a scan might pass millions of them.</summary>
    private RecordKey? NextKey(TableDefinition table, RecordKey key) => WriteIntents.On(_view.Catalog, table.Name).Append(table).Min(source =>
    {
        using var rows = _view.ScanRows(source, after: key);
        return rows.MoveNext() ? new RecordKey(rows.Key.Span.ToArray()) : default(RecordKey?);
    });
}
