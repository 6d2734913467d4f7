namespace Harper.Core.Storage;

/// <summary>What a store on disk needs of the operating system, beyond what is the same on all of them.</summary>
internal interface IStorePlatform
{
    /// <summary>Whether zeros ahead in a log make its syncs cheaper, and may be written while the store has the log open.</summary>
    bool PadsLogs { get; }

    /// <summary>Gives a file a second name. False: the caller must copy it.</summary>
    bool TryLink(string file, string name);

    void MoveFolder(string folder, string to);

    /// <summary>Makes the creations, renames and deletions in a folder survive a power loss.</summary>
    void SyncFolder(string folder);

    /// <summary>Deletes a folder with all that it holds, but not what a link leads to. A missing folder is no error.</summary>
    void DeleteFolder(string folder);
}
