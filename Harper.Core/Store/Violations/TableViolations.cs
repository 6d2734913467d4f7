using System.Buffers.Binary;
using Harper.Core.Keys;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Constraints;

/// <summary>
/// Reads a table's violations from one snapshot, and computes bounded updates of its <see cref="ViolationStore"/> entries (ADR 72).
/// The caller commits <see cref="Update"/> before it opens the snapshot for the next step.
/// </summary>
internal sealed class TableViolations
{
    public const int RowsPerStep = 2000;

    private const int MaxEntriesPerStep = 10 * RowsPerStep;

    private readonly IReadView _view;
    private readonly TableDefinition _table;
    private readonly ReplicaState _replica;
    private readonly IStoreSnapshot _store;
    private readonly ViolationFinder _finder;
    private readonly byte[] _flags;

    public TableViolations(IReadView view, TableDefinition table, ReplicationPositions positions, IExpressionDialect? dialect)
    {
        var rows = new SnapshotRows(view, dialect);
        _view = view;
        _table = table;
        _replica = new ReplicaState(positions);
        _store = rows.StoreOf(table);
        _finder = new ViolationFinder(rows, table, positions);
        _flags = ViolationStore.FlagsOf(table.Id);
        Update = new ViolationStore.Update(table, []);
    }

    public ViolationStore.Update Update { get; }

    /// <summary>The rows that the steps have checked.</summary>
    public int CheckedRows { get; private set; }

    /// <summary>Whether some foreign key is not reported, because its parents may still arrive.</summary>
    public bool MayLackParents => !_finder.References.TrueForAll(HasAllParents);

    /// <summary>Checks the oldest queued changes from a log position on.</summary>
    /// <param name="position">Advances, so that the next step need not skip the deleted entries.</param>
    /// <returns>Whether more are queued.</returns>
    public bool CheckQueued(ref double position)
    {
        var prefix = ViolationStore.QueueOf(_table.Id);
        HashSet<RecordKey> seen = [];
        var count = 0;
        using var cursor = _store.Cursor(Family.Index);
        cursor.SetPrefix(prefix);
        for (cursor.Seek(new ByteBuilder(32).Bytes(prefix).Double(position).Written); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            position = BinaryPrimitives.ReadDoubleBigEndian(cursor.Key[prefix.Length..]);
            if (count >= RowsPerStep || Update.Entries.Count >= RowsPerStep) return true;

            Update.Entries.Add((cursor.Key.ToArray(), null));
            foreach (var (foreignKey, values) in QueuedCheck.ReadAll(cursor.Value))
            {
                count++;
                if (foreignKey is not null) FlagOrphans(foreignKey, values);
                else if (seen.Add(new RecordKey(values[0])) && Read(new RecordKey(values[0])) is { } row) Check(row);
            }
        }

        return false;
    }

    /// <summary>Continues the scan that follows DDL, which has validated only the rows of one node.</summary>
    /// <returns>Whether rows are left.</returns>
    public bool Scan()
    {
        var (key, signature, stored) = (ViolationStore.ScanOf(_table.Id), Signature(), new ByteBuilder(64));
        var hasBegun = _store.TryGet(Family.Index, key, stored) && stored.Written.StartsWith(signature);
        if (hasBegun && stored.Length == signature.Length) return false;

        using var rows = _view.Scan(_table, hasBegun ? new RecordKey(stored.WrittenMemory[(signature.Length + 1)..]) : null);
        while (rows.MoveNext())
        {
            Check(new KeyedRow(rows.Current.Key, rows.Current.Record));
            if (CheckedRows < RowsPerStep) continue;

            // The zero tells an empty key from the end of the scan.
            Update.Entries.Add((key, [.. signature, 0, .. rows.Current.Key.Span]));
            return true;
        }

        Update.Entries.Add((key, signature));
        return false;
    }

    /// <summary>Removes the flags of repaired rows, and counts the violations of the others.</summary>
    /// <param name="from">The first row of this step, and then that of the next.</param>
    /// <returns>Whether rows are left.</returns>
    public bool Recheck(ref RecordKey from, ref long violations)
    {
        foreach (var key in Flagged(from))
        {
            from = key;
            if (CheckedRows == RowsPerStep) return true;

            CheckedRows++;
            var found = Read(key) is { } row ? _finder.Find(row).ToList() : [];
            if (found is []) Update.Entries.Add((FlagOf(key), null));
            violations += found.Count(violation => IsReportedBy(key, violation));
        }

        return false;
    }

    /// <summary>Lists each violation of the flagged rows once.</summary>
    public IEnumerable<ConstraintViolation> List(CancellationToken cancellation)
    {
        foreach (var key in Flagged(default))
        {
            cancellation.ThrowIfCancellationRequested();
            foreach (var violation in Read(key) is { } row ? _finder.Find(row) : [])
                if (IsReportedBy(key, violation)) yield return violation;
        }
    }

    /// <summary>Changes with any DDL on the table, and when a parent is truncated or rewritten, or is no longer filtered.</summary>
    private byte[] Signature()
    {
        var declaredAt = _view.Catalog.Schema.Versions.GetValueOrDefault(_table.Declaration!.RowKey);
        var signature = new ByteBuilder(64).Double(declaredAt).Number(_finder.References.Count);
        foreach (var reference in _finder.References) signature.Text(reference.Key.Name).Double(reference.Parent.Declaration!.Life.Began);
        return signature.Written.ToArray();
    }

    /// <summary>The first flagged row of a set of duplicates reports it, so that no reader has to remember the sets.</summary>
    private bool IsReportedBy(RecordKey key, ConstraintViolation violation)
    {
        if (violation.Reference is { } reference) return HasAllParents(reference);
        if (!violation.IsDuplicate) return true;
        return !violation.Rows.TakeWhile(row => row.Key != key).Any(row => _store.TryGet(Family.Index, FlagOf(row.Key), new ByteBuilder(16)));
    }

    private bool HasAllParents(Reference reference) =>
        _replica.Positions is { Copy: null, Rest: null } && _replica.Allows(ReplicaUse.TrustAbsence, reference.Parent);

    private void Check(KeyedRow row)
    {
        CheckedRows++;
        if (_finder.Find(row).Any()) Update.Entries.Add((FlagOf(row.Key), []));
    }

    private void FlagOrphans(string foreignKey, ReadOnlyMemory<byte>[] values)
    {
        foreach (var orphan in _finder.OrphansOf(foreignKey, values))
        {
            if (Update.Entries.Count >= MaxEntriesPerStep)
            {
                // A new scan finds the others in steps.
                Update.Entries.Add((ViolationStore.ScanOf(_table.Id), null));
                return;
            }

            Update.Entries.Add((FlagOf(orphan.Key), []));
        }
    }

    private IEnumerable<RecordKey> Flagged(RecordKey from)
    {
        using var cursor = _store.Cursor(Family.Index);
        cursor.SetPrefix(_flags);
        for (cursor.Seek(FlagOf(from)); cursor.Valid && cursor.Key.StartsWith(_flags); cursor.Next())
            yield return new RecordKey(cursor.Key[_flags.Length..].ToArray());
    }

    private KeyedRow? Read(RecordKey key) => _view.TryRead(_table, key, out var row) ? new KeyedRow(key, row.Record) : null;

    private byte[] FlagOf(RecordKey key) => [.. _flags, .. key.Span];
}
