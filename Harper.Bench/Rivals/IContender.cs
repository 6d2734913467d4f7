using Harper.Bench.Load;

namespace Harper.Bench.Rivals;

/// <summary>A running pair of nodes of any database. The first node takes the load, and the second replicates it.</summary>
internal interface IContender : IDisposable
{
    /// <summary>CPU time that the running processes of both nodes have used.</summary>
    double CpuSeconds { get; }

    /// <summary>Makes an empty table on both nodes.</summary>
    /// <param name="indexed">Whether every attribute has an index, or none.</param>
    IContenderTable MakeTable(bool indexed);

    void StopSecond();

    /// <summary>Starts the second node again, and returns when it answers.</summary>
    void StartSecond();
}

/// <summary>A table on two nodes, for the records of <see cref="BenchRecords"/>.</summary>
internal interface IReplicatedTable
{
    /// <summary>Prepares inserts of consecutive records, and returns how to open a connection that sends them.</summary>
    Func<LoadClient> Inserts(int records, int batch);

    /// <summary>Opens a connection that asks the second node for these keys.</summary>
    RowClient Watch(IReadOnlyList<string> keys);

    /// <summary>Fails unless both nodes come to hold exactly this many records.</summary>
    void Verify(int records);
}

/// <summary>A table of a contender.</summary>
internal interface IContenderTable : IReplicatedTable
{
    /// <summary>Prepares reads of whole records by these keys, and returns how to open a connection that sends them.</summary>
    Func<LoadClient> Reads(IReadOnlyList<string> keys);

    /// <summary>Returns when the second node has this record.</summary>
    void WaitFor(string key);
}
