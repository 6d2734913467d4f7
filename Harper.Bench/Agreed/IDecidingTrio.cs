namespace Harper.Bench.Agreed;

/// <summary>Three nodes on loopback that decide conditional writes by majority, each with a sync.</summary>
internal interface IDecidingTrio : IDisposable
{
    IEnumerable<int> ProcessIds { get; }

    /// <summary>The number of the node that leads, from 0.</summary>
    int FindLeader();

    /// <summary>Writes a record through a node if its key is free. False: the key is taken.</summary>
    Task<bool> CreateAsync(int node, string key, byte[] json);
}
