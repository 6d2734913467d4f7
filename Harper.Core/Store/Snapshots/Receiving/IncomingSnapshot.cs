using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Snapshots;

/// <summary>A request of a receiving session that runs beside the writer, in the order of that session.</summary>
internal abstract record SnapshotStep : CommitRequest
{
    internal sealed record Receive(SnapshotMessage Message) : SnapshotStep;

    /// <param name="Cursor">The copy that the snapshot answers. Nothing is installed once another has begun.</param>
    internal sealed record Install(CopyCursor Cursor) : SnapshotStep;
}

/// <summary>How much of a snapshot a node has.</summary>
/// <param name="Manifest">Null: it has none.</param>
/// <param name="ActiveAt">When the last bytes came, or when the database was opened.</param>
internal sealed record SnapshotProgress(SnapshotManifest? Manifest = null, long Offset = 0, double ActiveAt = 0)
{
    /// <summary>Only the source can continue a snapshot, so it gets this long to restart before another node is asked.</summary>
    public const double SourceGraceMs = 60_000;

    public bool IsComplete => Offset == Manifest?.Bytes;

    /// <inheritdoc cref="SnapshotManifest.RowsIn"/>
    public long? Rows => Manifest?.RowsIn(Offset);

    public bool AwaitsOtherThan(NodeName peer, double now) => Manifest is not null && Manifest.Source != peer && Math.Abs(now - ActiveAt) < SourceGraceMs;
}

/// <summary>Stores the files of a snapshot as they arrive. Any thread may read <see cref="Progress"/>; one thread does the rest.</summary>
internal sealed class IncomingSnapshot
{
    private const string Received = "received", Merged = "merged";

    /// <summary>A crash loses at most this much of the transfer.</summary>
    private const long SyncEveryBytes = 64 << 20, SyncEveryMs = 1000;

    private readonly DatabaseEngine _engine;
    private readonly IStoreFolders _folders;
    private readonly IStoreFolder _folder;
    private volatile SnapshotProgress? _progress;
    private SnapshotProgress _synced;

    public IncomingSnapshot(DatabaseEngine engine, IStoreFolders folders, double now)
    {
        (_engine, _folders, _folder) = (engine, folders, folders[Received]);
        var stored = SnapshotMessage.Read(_folder.ReadLabel()) as SnapshotMessage.Start;
        _progress = _synced = new SnapshotProgress(stored?.Manifest, stored?.Offset ?? 0, now);
        if (stored is null || Obstacle is not null) Remove();
    }

    /// <summary>Null: a snapshot has failed, so the database is copied row by row.</summary>
    public SnapshotProgress? Progress => _progress;

    private string? Obstacle => SnapshotRules.ReceiverObstacle(_engine.Positions, _engine.Catalog, _engine.State.Self);

    public void Receive(SnapshotMessage message, double now)
    {
        var progress = _progress ?? throw new SnapshotException("an earlier part of it has failed");
        if (message is SnapshotMessage.Start start) Begin(progress, start, now);
        else if (message is SnapshotMessage.Chunk chunk) Append(progress, chunk, now);
    }

    /// <summary>The install works on a clone, so that the received files survive a crash.</summary>
    public SnapshotInstall BeginInstall(CopyCursor cursor, double now)
    {
        if (_progress is not { IsComplete: true, Manifest: { } manifest }) throw new SnapshotException(Obstacle ?? "some of its files are missing");
        var folder = _folders[Merged];
        folder.Delete();
        folder.CloneFrom(Received);
        return new SnapshotInstall(_engine, folder, manifest, cursor, now);
    }

    public void RemoveIfUnusable()
    {
        if (_progress?.Manifest is not null && Obstacle is not null) Remove();
    }

    public void GiveUp()
    {
        _progress = null;
        Remove();
    }

    public void Remove()
    {
        if (_progress is not null) _progress = new SnapshotProgress();
        _folders[Merged].Delete();
        _folder.Delete();
    }

    private void Begin(SnapshotProgress progress, SnapshotMessage.Start start, double now)
    {
        var (manifest, offset) = start;
        SnapshotException.ThrowIf(Obstacle ?? SnapshotContents.ReceiverObstacle(_engine.State));
        if (offset == 0) Remove();
        else if (manifest.Id != progress.Manifest?.Id || offset < 0 || offset > progress.Offset) throw new SnapshotException("its beginning is missing");
        if (manifest.Bytes - offset > _folders.FreeBytes) throw new SnapshotException($"the disk has no room for its {manifest.Bytes >> 20} MiB");
        Sync(_progress = new SnapshotProgress(manifest, offset, now));
    }

    private void Append(SnapshotProgress progress, SnapshotMessage.Chunk chunk, double now)
    {
        if (progress.Manifest is not { } manifest || chunk.Id != manifest.Id || chunk.Offset != progress.Offset)
            throw new SnapshotException(Obstacle ?? "its chunks are out of order");
        var (file, within) = manifest.Locate(chunk.Offset);
        if (chunk.Bytes.Length > file.Length - within) throw new SnapshotException($"{file.Name} is longer than its manifest says");
        _folder.Write(file.Name, within, chunk.Bytes.Span);
        _progress = progress = new SnapshotProgress(manifest, chunk.Offset + chunk.Bytes.Length, now);
        if (progress.IsComplete || progress.Offset - _synced.Offset >= SyncEveryBytes || now - _synced.ActiveAt >= SyncEveryMs) Sync(progress);
    }

    private void Sync(SnapshotProgress progress)
    {
        _folder.WriteLabel(new SnapshotMessage.Start(progress.Manifest!, progress.Offset).Write(new ByteBuilder()).Written);
        _synced = progress;
    }
}
