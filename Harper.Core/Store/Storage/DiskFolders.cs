namespace Harper.Core.Storage;

/// <summary>What a configured folder may hold that is not the node's.</summary>
internal static class DiskFolders
{
    /// <summary>Lies at the top of every ext4 disk, and only root can read it.</summary>
    public const string LostAndFound = "lost+found";
}
