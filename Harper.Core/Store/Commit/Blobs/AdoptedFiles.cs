namespace Harper.Core.Commit;

/// <summary>The digests of the last files that came from one original, because one transfer may serve several records.</summary>
internal sealed class AdoptedFiles
{
    private const int Generation = 2048;

    private Dictionary<string, string> _newer = [], _older = [];

    public string? DigestOf(string file) => _newer.GetValueOrDefault(file) ?? _older.GetValueOrDefault(file);

    public void Add(string file, string digest)
    {
        if (_newer.Count >= Generation) (_older, _newer) = (_newer, []);
        _newer[file] = digest;
    }
}
