namespace Harper.Bench.Scale;

/// <summary>A running server that speaks PostgreSQL's protocol.</summary>
internal interface IScaleTarget : IDisposable
{
    string Name { get; }

    string ConnectionString { get; }

    int ProcessId { get; }

    /// <summary>The folder of its data, with its logs of transactions.</summary>
    string DataFolder { get; }

    void Upload(int id, byte[] content);

    /// <summary>Runs or awaits the maintenance that the server does by itself after many writes.</summary>
    /// <param name="freesSpace">False skips the wait for the periodic removal of deleted data.</param>
    void Maintain(bool freesSpace = true);
}
