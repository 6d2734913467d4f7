using Harper.Core.Storage;

namespace Harper.Actors.Consensus;

/// <summary>Where a node keeps its log of the consensus. Backups do not hold it: a voter that came back from one would have forgotten its promises.</summary>
internal static class ConsensusFolder
{
    public static string In(string root) => Path.Combine(root, "consensus");

    public static bool WasSetAside(string folder) => !Directory.Exists(folder) && Directory.Exists(folder + ".old");

    /// <summary>Takes the folder out of use at once. Only the latest such folder is kept.</summary>
    public static void SetAside(string folder, IStoreFactory stores)
    {
        if (!Directory.Exists(folder)) return;
        stores.Remove(folder + ".old");
        stores.Move(folder, folder + ".old");
    }
}
