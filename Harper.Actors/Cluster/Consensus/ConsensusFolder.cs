using Harper.Core.Storage;

namespace Harper.Actors.Consensus;

/// <summary>Where a node keeps its log of the consensus. Backups do not hold it: a voter that came back from one would have forgotten its promises.</summary>
internal static class ConsensusFolder
{
    public static string In(string root) => Path.Combine(root, "consensus");

    /// <summary>Whether the node has had a log, or has met a node with one, and has none now.</summary>
    public static bool IsMissed(string folder) => !Directory.Exists(folder) && (Directory.Exists(folder + ".old") || File.Exists(folder + ".known"));

    /// <summary>Leaves a trace of the group beside the folder, because one that has decided only locks leaves none in the databases.</summary>
    public static void NoteGroup(string folder)
    {
        try
        {
            if (File.Exists(folder + ".known")) return;
            using var trace = File.Create(folder + ".known");
            trace.Flush(flushToDisk: true);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A node that cannot make a file can open no log either, and it tries again with each connection.
        }
    }

    /// <summary>Takes the folder out of use at once. Only the latest such folder is kept.</summary>
    public static void SetAside(string folder, IStoreFactory stores)
    {
        if (!Directory.Exists(folder)) return;
        stores.Remove(folder + ".old");
        stores.Move(folder, folder + ".old");
    }
}
