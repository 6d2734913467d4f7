using Harper.Actors.Platforms;
using Harper.Core.Consensus;

namespace Harper.Actors.Consensus;

/// <summary>This voter's copy of the preferred leaders. Any thread may use it.</summary>
internal sealed class PreferenceFile(string folder)
{
    private readonly string _path = Path.Combine(folder, "preferred-leaders");
    private readonly Lock _lock = new();
    private LeaderPreference? _known;

    public LeaderPreference Current => LazyInitializer.EnsureInitialized(ref _known, Read);

    /// <summary>Stores a preference unless a later one is known.</summary>
    public void Merge(LeaderPreference preference)
    {
        lock (_lock)
        {
            if (!preference.Supersedes(Current)) return;
            using (var file = File.Create(_path + ".new"))
            {
                file.Write(preference.Write(new Packer()).Packed.Span);
                file.Flush(flushToDisk: true);
            }

            Platform.Current.ReplaceFile(_path + ".new", _path);
            Volatile.Write(ref _known, preference);
        }
    }

    /// <summary>The file may have been set aside with the Raft log.</summary>
    public void Forget() => Volatile.Write(ref _known, null);

    private LeaderPreference Read()
    {
        try
        {
            return File.Exists(_path) ? LeaderPreference.Read(new Unpacker(File.ReadAllBytes(_path))) : LeaderPreference.None;
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException)
        {
            // The next greeting of another voter restores a damaged copy.
            return LeaderPreference.None;
        }
    }
}
