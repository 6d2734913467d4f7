namespace Harper.Core.Residency;

/// <summary>A hash that is the same on every node and in every version, because nodes choose holders by it without asking each other.</summary>
public static class StableHash
{
    private const ulong Start = 14695981039346656037, Prime = 1099511628211;

    /// <summary>FNV-1a, mixed once more so that neighbouring keys differ in all bits.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes)
    {
        var hash = Start;
        foreach (var each in bytes) hash = (hash ^ each) * Prime;
        return Mix(hash);
    }

    public static ulong Of(string? text)
    {
        var hash = Start;
        foreach (var each in text.AsSpan()) hash = (hash ^ each) * Prime;
        return Mix(hash);
    }

    /// <summary>The last step of SplitMix64.</summary>
    public static ulong Mix(ulong value)
    {
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }
}
