namespace Harper.Core.Storage;

internal readonly record struct StoreFile(string Name, long Length);

/// <summary>The folders in which a store keeps the snapshots that it sends and receives (ADR 51). They survive a restart.</summary>
internal interface IStoreFolders
{
    IEnumerable<string> Names { get; }

    long FreeBytes { get; }

    /// <summary>The folder is created by the first write.</summary>
    IStoreFolder this[string name] { get; }
}

/// <summary>The files of a store that is not in service, and a label that describes them.</summary>
internal interface IStoreFolder
{
    /// <summary>Fills the folder with the present state of the live store, while that takes reads and writes.</summary>
    void Checkpoint();

    /// <summary>Fills the folder with the store of another one, which later changes leave untouched.</summary>
    void CloneFrom(string name);

    /// <param name="verify">Checks the checksums of all files.</param>
    IOrderedStore Open(bool verify);

    /// <summary>Returns the files from which the closed store can be opened. They have no trace of purged keys.</summary>
    IReadOnlyList<StoreFile> Seal();

    void Read(string file, long offset, Span<byte> into);

    void Write(string file, long offset, ReadOnlySpan<byte> bytes);

    /// <summary>Null: there is none.</summary>
    byte[]? ReadLabel();

    /// <summary>Makes all earlier writes durable, and then replaces the label atomically.</summary>
    void WriteLabel(ReadOnlySpan<byte> label);

    /// <summary>Atomically gives the live store the content of this folder. Nobody may write to the live store meanwhile.</summary>
    /// <param name="opened">The store of this folder, which is closed unless the result is false.</param>
    /// <returns>False: a reader of the live store did not finish in time, and nothing has changed.</returns>
    bool TryReplaceLiveStore(IOrderedStore opened);

    void Delete();
}
