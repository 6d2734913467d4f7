using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Sessions;
using Harper.Core.Snapshots;

namespace Harper.Actors.Subscriptions;

/// <summary>
/// Sends a snapshot in place of the rows of a copy (ADR 51). It never ends the copy: the receiver installs the snapshot, and then
/// replaces this stream with a new request.
/// </summary>
internal sealed class SnapshotReader(SubscriptionSource source, CopyPlan plan, SubscriptionOutput output, DatabaseSnapshots snapshots, NodeName peer)
{
    /// <summary>A quarter of the receiver's window, so that several chunks are under way.</summary>
    private const int ChunkBytes = 128 << 10;

    /// <summary>Half of the shortest <c>replication.copyTimeout</c>.</summary>
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromMilliseconds(500);

    private readonly byte[] _buffer = new byte[Math.Min(ChunkBytes, source.Settings.CopyChunkBytes)];
    private Task<SnapshotMessage.Start>? _preparing;
    private CancellationToken _stopped;
    private SnapshotManifest? _manifest;
    private long _offset, _countedRows;
    private bool _hasWaited;

    private bool HasSentAll => _offset == _manifest?.Bytes;

    /// <summary>Null: the copy sends rows.</summary>
    public static SnapshotReader? For(SubscriptionSource source, CopyPlan plan, SubscriptionOutput output)
    {
        if (source is not { Database.Snapshots: { } snapshots, Peer: { } peer }) return null;
        var (engine, settings) = (source.Database.Engine, source.Settings);
        var rows = engine.Counts.Rows.Where(table => LocalTables.MayPass(engine.Catalog, table.Key, plan.Filter)).Sum(table => table.Value);
        if (plan.Snapshot is not null && settings.UsesSnapshots && rows >= settings.SnapshotMinRows)
            return new SnapshotReader(source, plan, output, snapshots, peer);
        if (plan.Answers is not null) snapshots.Release(peer);
        return null;
    }

    public async ValueTask ReadyAsync(CancellationToken cancellation)
    {
        _stopped = cancellation;
        if (_preparing is null || (_preparing.IsCompleted && !HasSentAll)) return;
        var interval = Task.Delay(KeepAliveInterval, cancellation);
        await (HasSentAll ? interval : Task.WhenAny(_preparing, interval)).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        _hasWaited = true;
    }

    /// <summary>Null: the snapshot is given up, and the copy continues with its first row.</summary>
    public SubscriptionBatch? Read()
    {
        if (_preparing is null && (source.Database.RefusesWrites ?? snapshots.Outgoing.Obstacle(plan.Filter)) is { } obstacle) return GiveUp(obstacle);
        _preparing ??= snapshots.PrepareAsync(peer, plan.Filter, plan.Snapshot!, _stopped);
        snapshots.Outgoing.Touch(peer, snapshots.Now);
        if (!_preparing.IsCompleted || HasSentAll || _stopped.IsCancellationRequested) return KeepAlive();
        if (_preparing.Exception is { } failed) return GiveUp(failed.GetBaseException().Message);
        if (!snapshots.Outgoing.IsValid(_preparing.Result.Manifest, plan.Filter))
            return GiveUp(snapshots.Outgoing.Obstacle(plan.Filter) ?? "the log was trimmed, or other tables replicate now");

        try
        {
            return _manifest is null ? Start(_preparing.Result) : ReadChunks(_manifest);
        }
        catch (IOException failure)
        {
            return GiveUp(failure.Message);
        }
    }

    private SubscriptionBatch KeepAlive()
    {
        if (_hasWaited) source.Changes.AppendSnapshot(new SnapshotMessage.KeepAlive(), output.Messages);
        _hasWaited = false;
        return output.Batch();
    }

    private SubscriptionBatch Start(SnapshotMessage.Start start)
    {
        (_manifest, _offset) = start;
        snapshots.Log($"sends a snapshot of {_manifest.Bytes} bytes to {peer}, from byte {_offset}");

        // A resumed snapshot is older than this copy's own hold on the log.
        if (_stopped.CanBeCanceled) _stopped.Register(source.Database.HoldLog(_manifest.Head).Dispose);
        source.Changes.AppendSnapshot(start, output.Messages);
        return output.Batch();
    }

    private SubscriptionBatch ReadChunks(SnapshotManifest manifest)
    {
        var (from, rowsBefore) = (_offset, _countedRows);
        while (!HasSentAll && _offset - from < source.Settings.CopyChunkBytes)
        {
            var chunk = snapshots.Outgoing.Read(peer, manifest, _offset, _buffer);
            source.Changes.AppendSnapshot(chunk, output.Messages);
            _offset += chunk.Bytes.Length;
        }

        _countedRows = Math.Min(manifest.RowsIn(_offset), rowsBefore + int.MaxValue);
        return output.Batch() with { CopiedRows = (int)(_countedRows - rowsBefore), CopiedBytes = _offset - from };
    }

    private SubscriptionBatch? GiveUp(string reason)
    {
        snapshots.Log($"is copied to {peer} row by row instead of as a snapshot: {reason}");
        snapshots.Release(peer);
        return null;
    }
}
