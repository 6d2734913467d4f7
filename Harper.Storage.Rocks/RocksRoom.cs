namespace Harper.Storage.Rocks;

/// <summary>Checks whether a folder can be written to again.</summary>
internal sealed class RocksRoom
{
    /// <summary>
    /// How much is written to check this. A few bytes would not do, because a store that opens writes the content of its logs into table files.
    /// </summary>
    private const int ProbeBytes = 1 << 20;

    /// <summary>A quota can be raised without a change of the free space, so every so many calls try regardless of it.</summary>
    private const int MaxSkipped = 30;

    private long? _free;
    private long? _tooSmall;
    private int _skipped;

    /// <summary>Reopening pauses all readers, so it is not retried at once with the same free space.</summary>
    public bool MayReopen(string folder)
    {
        _free = RocksStoreFactory.Measure(folder)?.Free;
        if (_free < _tooSmall + ProbeBytes && ++_skipped < MaxSkipped) return false;
        _skipped = 0;
        return CanWrite(folder);
    }

    public void WasTooSmall() => _tooSmall = _free;

    public void Reopened() => _tooSmall = null;

    private static bool CanWrite(string folder)
    {
        var file = Path.Combine(folder, "PROBE");
        try
        {
            using (var probe = new FileStream(file, FileMode.Create, FileAccess.Write))
            {
                probe.Write(new byte[ProbeBytes]);
                probe.Flush(flushToDisk: true);
            }

            File.Delete(file);
            return true;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            Remove(file);
            return false;
        }
    }

    private static void Remove(string file)
    {
        try
        {
            File.Delete(file);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // If the disk cannot be written to, the file was never made.
        }
    }
}
