namespace Harper.Core.Storage;

/// <summary>What is wrong with a store.</summary>
public enum StoreFault
{
    /// <summary>Another process holds the folder.</summary>
    Locked,

    /// <summary>The folder or a file in it cannot be read or written.</summary>
    NoPermission,

    /// <summary>The disk has no room.</summary>
    DiskFull,

    /// <summary>Stored bytes are damaged.</summary>
    Corrupt,

    /// <summary>A version of the program that this one does not understand wrote the files.</summary>
    UnknownFormat,

    /// <summary>Anything else that the store reports.</summary>
    Failed,
}

/// <summary>
/// The only exception that stores throw. Its message tells an operator what is wrong. After a failed write, a database refuses writes until its store has
/// recovered.
/// </summary>
public sealed class StoreException(StoreFault fault, string message, Exception? inner = null) : Exception(message, inner)
{
    public StoreFault Fault { get; } = fault;

    /// <summary>The damaged files, if the store knows them.</summary>
    public IReadOnlyList<StoreDamage> Damage { get; init; } = [];
}
