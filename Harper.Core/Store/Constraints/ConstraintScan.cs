using Harper.Core.Keys;

namespace Harper.Core.Constraints;

/// <summary>The progress of one pass over a table, from which a paused validation resumes.</summary>
internal sealed class ConstraintScan
{
    private const int Partitions = 256;

    /// <summary>Partitioned, so that no single sort takes long.</summary>
    private List<ulong>?[]? _hashes;

    /// <summary>Is asked before each step with its bytes. False: the scan must pause.</summary>
    public Func<int, bool> MayRead { get; init; } = static _ => true;

    /// <summary>The key of the first stored row that was not validated yet.</summary>
    public byte[] NextKey { get; set; } = [];

    public bool IsComplete { get; set; }

    /// <summary>The hashes that were added more than once, as far as <see cref="TryFindCollisions"/> has come.</summary>
    public HashSet<ulong> Collisions { get; } = [];

    /// <summary>The values with such a hash that a second pass has met.</summary>
    public HashSet<RecordKey> Values { get; } = [];

    public void AddHash(ulong hash) => ((_hashes ??= new List<ulong>?[Partitions])[hash % Partitions] ??= []).Add(hash);

    /// <returns>False: the scan must pause.</returns>
    public bool TryFindCollisions()
    {
        foreach (ref var hashes in _hashes.AsSpan())
        {
            if (hashes is null) continue;
            if (!MayRead(hashes.Count * sizeof(ulong))) return false;
            hashes.Sort();
            for (var i = 1; i < hashes.Count; i++)
                if (hashes[i] == hashes[i - 1]) Collisions.Add(hashes[i]);
            hashes = null;
        }

        return true;
    }
}
