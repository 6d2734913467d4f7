using System.Collections.Concurrent;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Residency;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Snapshots;

/// <summary>The snapshots that a database keeps for joining nodes, one for each. Any thread may read; one thread does the rest.</summary>
internal sealed class OutgoingSnapshots(DatabaseEngine engine, IStoreFolders folders)
{
    /// <summary>A snapshot pins files that compaction has replaced, so it waits only this long for its receiver to return.</summary>
    public const double KeptMs = 15 * 60_000;

    private const string Prefix = "to-";

    /// <summary>For each folder, when it was last used; null: not since the start.</summary>
    private readonly ConcurrentDictionary<string, double?> _usedAt = new(
        folders.Names.Where(name => name.StartsWith(Prefix, StringComparison.Ordinal)).ToDictionary(name => name, _ => default(double?)));

    public bool IsEmpty => _usedAt.IsEmpty;

    public string? Obstacle(TableFilter filter) => SnapshotRules.SourceObstacle(engine.Positions, engine.Catalog, filter, engine.State.Self);

    /// <summary>Whether the peer may still get the snapshot, and can follow the log from there.</summary>
    public bool IsValid(SnapshotManifest manifest, TableFilter filter) =>
        Obstacle(filter) is null
        && manifest.Terms == SnapshotRules.TermsOf(engine.Positions, engine.Catalog, filter)
        && SnapshotRules.LogContinues(manifest, engine.Positions);

    /// <summary>Finds the snapshot of which the peer has a part, or makes a new one.</summary>
    public SnapshotMessage.Start Prepare(NodeName peer, TableFilter filter, SnapshotRequest request, double now, CancellationToken cancellation)
    {
        var (live, folder) = (engine.State, folders[FolderOf(peer)]);
        if (request.Format < MetaKeys.LatestFormat) throw new SnapshotException("the peer runs an earlier release");
        Touch(peer, now);
        if (SnapshotMessage.Read(folder.ReadLabel()) is SnapshotMessage.Start { Manifest: var kept }
            && kept.Id == request.Id && request.Offset <= kept.Bytes && IsValid(kept, filter)
            && kept.UnloggedDrops == SnapshotRules.UnloggedDrops(engine.ReadStoredTables()))
        {
            return new SnapshotMessage.Start(kept, request.Offset);
        }

        cancellation.ThrowIfCancellationRequested();
        folder.Delete();
        folder.Checkpoint();
        SnapshotManifest manifest;
        using (var store = folder.Open(verify: false))
        {
            var state = new DatabaseState(live.Name, live.Self, store, live.Settings, live.NewGuid);
            manifest = new SnapshotExport(state, filter, folders.FreeBytes, cancellation).Run();
        }

        var start = new SnapshotMessage.Start(manifest with { Files = [.. folder.Seal()] }, 0);
        folder.WriteLabel(start.Write(new ByteBuilder()).Written);
        return start;
    }

    /// <summary>Fills the buffer, but not beyond the end of a file.</summary>
    public SnapshotMessage.Chunk Read(NodeName peer, SnapshotManifest manifest, long offset, Memory<byte> buffer)
    {
        var (file, within) = manifest.Locate(offset);
        var bytes = buffer[..(int)Math.Min(buffer.Length, file.Length - within)];
        folders[FolderOf(peer)].Read(file.Name, within, bytes.Span);
        return new SnapshotMessage.Chunk(manifest.Id, offset, bytes);
    }

    public void Touch(NodeName peer, double now) => _usedAt[FolderOf(peer)] = now;

    public void Remove(NodeName peer) => Remove(FolderOf(peer));

    /// <summary>Removes idle snapshots. It removes all of them when the disk is full, or when a table has become sharded and its rows must leave.</summary>
    public void RemoveUnused(double now, bool isDiskFull)
    {
        var removesAll = isDiskFull || !engine.Catalog.Policy.Allows(Schema.TableFeature.WholeBackup);
        foreach (var (name, usedAt) in _usedAt)
        {
            if (removesAll || now - usedAt > KeptMs) Remove(name);
            else if (usedAt is null) _usedAt[name] = now;
        }
    }

    private void Remove(string name)
    {
        folders[name].Delete();
        _usedAt.TryRemove(name, out _);
    }

    private static string FolderOf(NodeName peer) => $"{Prefix}{StableHash.Of(peer.Value):x16}";
}
