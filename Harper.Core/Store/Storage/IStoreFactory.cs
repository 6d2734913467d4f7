namespace Harper.Core.Storage;

/// <summary>
/// Opens and removes stores by folder. Stores are RocksDB in production, and memory in specs. A process has one factory, which owns the shared block cache and
/// write-buffer manager. A store stays open until it is disposed; a folder is open at most once.
/// </summary>
public interface IStoreFactory
{
    /// <summary>Names of the folders directly below <paramref name="root"/> that hold a store; empty when the root does not exist.</summary>
    IReadOnlyList<string> FindFolders(string root);

    /// <summary>True when the folder holds a store.</summary>
    bool Exists(string folder);

    /// <summary>Opens the store in the folder, and creates both if they do not exist. Throws with a message for the operator if it cannot.</summary>
    IOrderedStore Open(string folder);

    /// <summary>Opens the intact part of a damaged store in a new folder. The damaged files stay as they are.</summary>
    StoreRemains OpenRemains(string folder, string into) => throw new NotSupportedException("this store has no files to be damaged");

    /// <summary>The room on the disk of a folder; null: it is unknown or does not matter.</summary>
    StoreRoom? RoomOf(string folder) => null;

    /// <summary>Reserves so many bytes on the disk of the folder, so that other programs cannot use them; 0: frees them.</summary>
    void Reserve(string folder, long bytes)
    {
    }

    /// <summary>Renames a folder whose store is disposed. Throws when the new name is taken.</summary>
    void Move(string folder, string to);

    /// <summary>Removes the folder with everything in it. The store in it must be disposed.</summary>
    void Remove(string folder);
}
