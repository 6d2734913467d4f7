using System.Collections.Frozen;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Values;

namespace Harper.Core.Snapshots;

internal enum InstallOutcome
{
    Installed,

    /// <summary>A reader or an unsynced commit is in the way. The caller tries again.</summary>
    Busy,

    /// <summary>Another copy has begun.</summary>
    Superseded,
}

/// <summary>Opens a snapshot as a second database, merges the state of the live one into it, and then swaps the two (ADR 51).</summary>
internal sealed class SnapshotInstall : IDisposable
{
    private const int StretchBytes = 256 << 10;

    private readonly DatabaseEngine _live, _merged;
    private readonly IStoreFolder _folder;
    private readonly IOrderedStore _store;
    private readonly SnapshotManifest _manifest;
    private readonly CopyCursor _cursor;
    private readonly SnapshotSchema _schema;
    private StoredTable[]? _mergedTables;
    private double _replayedTo;

    public SnapshotInstall(DatabaseEngine live, IStoreFolder folder, SnapshotManifest manifest, CopyCursor cursor, double now)
    {
        (_live, _folder, _manifest, _cursor) = (live, folder, manifest, cursor);
        var state = live.State;
        if (!(manifest.Head <= now + state.Settings.MaxClockAheadMs)) throw new SnapshotException("its versions are ahead of this node's clock");
        _store = folder.Open(verify: true);
        try
        {
            _merged = DatabaseEngine.Open(_store, state.Name, state.Self, state.Settings with { Sync = false }, now, state.NewGuid);
            SnapshotException.ThrowIf(SnapshotRules.SourceObstacle(_merged.Positions, _merged.Catalog, cursor.Filter, manifest.Source));
            _schema = new SnapshotSchema(_merged.State.LastTableId);
            Commit(now, new Edit(group => SnapshotSchema.Adopt(group, cursor.Filter)), new Edit(group => group.State.LogBytes = 0));
        }
        catch
        {
            _store.Dispose();
            throw;
        }
    }

    /// <summary>Replays a part of the live database's log, while that takes writes. True: much more may be left.</summary>
    public bool CatchUp(double now) => Replay(now) >= StretchBytes;

    /// <summary>The caller must keep the live database's writer out.</summary>
    public InstallOutcome TryFinish(double now)
    {
        var state = _live.State;
        if (state.Positions.Copy != _cursor) return InstallOutcome.Superseded;
        if (((IDatabaseEngine)_live).Unsynced is not null) return InstallOutcome.Busy;
        SnapshotException.ThrowIf(SnapshotRules.ReceiverObstacle(state.Positions, _live.Catalog, state.Self) ?? SnapshotContents.ReceiverObstacle(state));
        if (_manifest.Newest.GetValueOrDefault(state.Self) > state.Positions.Through.GetValueOrDefault(state.Self))
            throw new SnapshotException("it has writes that this node has lost");

        // The copy could not resume after such a snapshot, and the next attempt would ask for one again.
        if (SnapshotRules.LacksSwap(_manifest.Vector, _live.Catalog)) throw new SnapshotException("it is older than a table rewrite that this node has");

        for (var hasMore = true; hasMore;) hasMore = Replay(now) > 0;
        RefuseUnseenRows();
        CopyUnreferencedBlobs(now);
        Commit(now, new Edit(group => _schema.Merge(group, _live.ReadStoredTables())));
        var keepRanges = new Edit(group => StoredRanges.CopyFrom(group, state.Store));
        Commit(now, new Edit(group => _schema.KeepGeneratedKeys(group, state)), keepRanges, new Edit(TakePositions));
        return _live.TryReplaceStore(() => _folder.TryReplaceLiveStore(_store), _schema.Successors) ? InstallOutcome.Installed : InstallOutcome.Busy;
    }

    public void Dispose() => _store.Dispose();

    /// <summary>Returns the size of the replayed entries.</summary>
    private long Replay(double now)
    {
        // The definitions are read second, so that they include every table of these entries.
        var entries = _live.ReadLog(_replayedTo, StretchBytes).Transactions;
        var tables = _live.ReadStoredTables();
        if (tables != _mergedTables) Commit(now, new Edit(group => _schema.Merge(group, tables)));
        _mergedTables = tables;
        if (entries.IsEmpty) return 0;

        var changes = entries.SelectMany(entry => entry.Changes).Where(logged => logged.Held == HeldKind.WithBlobs);
        foreach (var digest in changes.SelectMany(logged => BlobValue.Digests(logged.Change.Value))) CopyBlob(digest, now);

        // Peers and subscribers know the entries by their positions, which are below the clock of the snapshot.
        var logged = Commit(now, [new Edit(group => group.Head = _replayedTo), .. entries.Select(ReplayOf)]).Logged;
        if (!logged.Select(Outline).SequenceEqual(entries.Select(Outline))) throw new SnapshotException("this node's log names a table that it lacks");
        _replayedTo = entries[^1].Position;
        return entries.Sum(entry => (long)entry.Bytes);

        static (double, int) Outline(LoggedTransaction entry) => (entry.Position, entry.Changes.Length);
    }

    /// <summary>A change that the source had is not applied again, because the source may have purged the tombstone that followed it.</summary>
    private CommitRequest.Replay ReplayOf(LoggedTransaction entry)
    {
        var isCovered = entry.Stamp.Version <= _manifest.Vector.GetValueOrDefault(entry.Stamp.Origin);
        if (isCovered && !_manifest.HasAllChanges) throw new SnapshotException("it may lack some of this node's changes");
        if (!isCovered) RefuseReusedNames(entry);
        return new CommitRequest.Replay(entry, FrozenSet<TableName>.Empty) { AppliedUpToTable = isCovered ? _schema.LastReceivedTable : 0 };
    }

    /// <summary>Tables without a declaration are merged before the log, so they would take the place of an earlier declared table of their name.</summary>
    private void RefuseReusedNames(LoggedTransaction entry)
    {
        foreach (var name in SchemaRow.TablesIn(entry.Changes.Select(logged => logged.Change)))
        {
            if (_mergedTables!.Any(own => own.Definition.Name == name && !own.Definition.IsOfSql))
                throw new SnapshotException($"it is older than the reuse of the name '{name}'");
        }
    }

    /// <summary>Only a row-by-row copy saves this node's rows from a drop or a truncation that did not know of them (rule 54).</summary>
    private void RefuseUnseenRows()
    {
        var (own, received) = (_live.State.Schema.Versions, _merged.State.Schema.Versions);
        foreach (var table in _live.State.Tables.Values)
        {
            if (table is not { Rows: > 0, Definition.Declaration: { } declared } || !UnseenRows.AppliesTo(table)) continue;
            if (own.GetValueOrDefault(declared.RowKey) != received.GetValueOrDefault(declared.RowKey))
                throw new SnapshotException($"it has another definition of '{table.Name}', in which this node has rows");
        }
    }

    private void CopyBlob(string digest, double now)
    {
        if (_merged.State.Blobs.References.Find(digest) is { References: > 0 }) return;
        using var view = _live.OpenView(now);
        foreach (var piece in view.ReadPieces(digest)) Commit(now, CommitRequest.LooseBlob.Restored(piece));
    }

    /// <summary>Copies the uploads that are under way, and the complete ones whose rows have yet to be written.</summary>
    private void CopyUnreferencedBlobs(double now)
    {
        using var cursor = _live.State.Store.Cursor(Family.Blobs);
        for (cursor.Seek(BlobKeys.ReleasedPrefix); cursor.Valid && cursor.Key.StartsWith(BlobKeys.ReleasedPrefix); cursor.Next())
        {
            var digest = BlobKeys.ReadReleased(cursor.Key).Digest;
            if (_merged.State.Blobs.References.Find(digest) is null) CopyBlob(digest, now);
        }

        for (cursor.Seek([BlobKeys.FirstLoose]); cursor.Valid && cursor.Key[0] == BlobKeys.FirstLoose; cursor.Next())
        {
            CopyBlobEntries(BlobKeys.ContentPrefix(BlobKeys.IdOfLoose(cursor.Key)));
            CopyBlobEntries(cursor.Key.ToArray());
        }
    }

    private void CopyBlobEntries(byte[] prefix)
    {
        using var cursor = _live.State.Store.Cursor(Family.Blobs);
        for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            using var batch = _store.CreateBatch();
            batch.Put(Family.Blobs, cursor.Key, cursor.Value);
            _store.Write(batch, sync: false);
        }
    }

    /// <summary>The result is what a row-by-row copy has stored after its last row.</summary>
    private void TakePositions(CommitGroup group)
    {
        var own = _live.Positions;
        var cursor = _cursor with
        {
            Vector = _manifest.Vector,
            StartPosition = _manifest.Head,
            Table = SnapshotRules.AfterAllTables,
            After = Keys.KeyCodec.FromNumber(0),
            Rows = _manifest.Rows,
            Bytes = _manifest.Bytes,
        };

        // The installed rows are in no log, so the slots of this node must fail.
        var floor = own.DecodingFloor?.RaisedTo(own.Head, Agreement.AgreedOrigin.LatestIn(cursor.Vector));
        group.Positions = own with { Copy = cursor, DecodingFloor = floor };
        group.Head = Math.Max(own.Head, _manifest.Head);
        group.MustSync = true;
        foreach (var (origin, version) in _manifest.Newest) RemoteResolution.Saw(group, new Stamp(version, origin));
    }

    private CommitOutcome Commit(double now, params CommitRequest[] requests)
    {
        var outcome = _merged.Commit(requests, now);
        SnapshotException.ThrowIf(outcome.Results.OfType<CommitResult.Rejected>().FirstOrDefault()?.Message);
        return outcome;
    }

    /// <summary>A change to the second database, which has no other writer and no reader.</summary>
    internal sealed record Edit(Action<CommitGroup> Change) : CommitRequest
    {
        public CommitResult Resolve(CommitGroup group)
        {
            Change(group);
            return new CommitResult.Applied(true);
        }
    }
}
