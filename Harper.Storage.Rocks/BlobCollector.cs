using Harper.Core.Storage;

namespace Harper.Storage.Rocks;

/// <summary>
/// Frees the space of deleted values in blob files. RocksDB's own collection is off, because it rewrites the oldest files
/// in every compaction, whether they have garbage or not.
/// </summary>
internal sealed class BlobCollector(RocksDatabase database, string folder)
{
    private const long MinGarbageBytes = 4 << 20;

    /// <summary>The old and the new copy of what one step rewrites are both on the disk until it ends.</summary>
    private const long MaxStepBytes = 4L << 30;

    /// <summary>Finding garbage rewrites the table files of the family, so it waits for one poll for each this many bytes.</summary>
    private const long TableBytesPerPoll = 1 << 20;

    private volatile bool _hasDeletes;
    private long _polls;

    public long FileBytes => Figure("live-blob-file-size");

    private IntPtr Blobs => database.Families[(int)Family.Blobs];

    private long GarbageBytes => Figure("live-blob-file-garbage-size");

    /// <summary>Rewriting then copies no more than was deleted, which bounds the write amplification.</summary>
    private bool IsHalfGarbage => GarbageBytes >= Math.Max(MinGarbageBytes, FileBytes / 2);

    private long SpareBytes => (RocksStoreFactory.Measure(folder)?.Free ?? long.MaxValue) / 2;

    public void NoteDeletes() => _hasDeletes = true;

    /// <summary>Returns whether <see cref="Collect"/> is due.</summary>
    public bool Poll() => (_hasDeletes || IsHalfGarbage) && ++_polls > Figure("live-sst-files-size") / TableBytesPerPoll;

    public void Collect()
    {
        _polls = 0;
        var rewritten = Figure("live-sst-files-size") + Figure("cur-size-all-mem-tables");
        if (_hasDeletes && SpareBytes >= Math.Min(rewritten, DiskPlan.MostHeadroom))
        {
            // This removes the files that have only garbage, and counts the garbage of the others.
            _hasDeletes = false;
            database.Compact(Blobs, default, default);
        }

        if (IsHalfGarbage) Rewrite(() => SpareBytes >= RocksOptions.BlobFileBytes);
    }

    /// <summary>Leaves no value in any file that a compaction has found to be deleted.</summary>
    public void Purge() => Rewrite(() => true);

    private void Rewrite(Func<bool> hasRoom)
    {
        for (var left = Figure("num-blob-files"); left > 0 && GarbageBytes > 0 && hasRoom();)
        {
            var step = Math.Clamp(Math.Min(SpareBytes, MaxStepBytes) / RocksOptions.BlobFileBytes, 1, left);

            // RocksDB rounds the share down to whole files.
            var share = Math.Min(1, (step + 0.5) / Figure("num-blob-files"));
            database.Compact(Blobs, default, default, share);
            left -= step;
        }
    }

    private long Figure(string property) => database.Figure(property, Blobs);
}
