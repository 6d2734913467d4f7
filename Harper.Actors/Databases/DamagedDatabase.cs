using Akka.Event;
using Harper.Actors.Node;
using Harper.Core.Identity;
using Harper.Core.Mending;
using Harper.Core.Storage;

namespace Harper.Actors.Databases;

/// <summary>
/// What a node does when files of a database are damaged. If peers hold the database, the node goes on with what is left and gets the rest back from them. If
/// none does, it does not start before its operator has decided (<c>harper repair</c>).
/// </summary>
internal static class DamagedDatabase
{
    /// <summary>Ends the name of a set-aside folder that holds corrupt files.</summary>
    private const string CorruptSuffix = "-corrupt";

    /// <summary>A repair can take less than a second, so its alarm stays for as long as the corrupt files do.</summary>
    public static IEnumerable<string> Alarms(DatabaseDirectory databases)
    {
        foreach (var name in databases.Closed) yield return $"Database '{name}' is closed on this node: {databases.WhyClosed(name)}";
        foreach (var database in databases.All.Where(database => database is DatabaseHandle { IsCorrupt: true }))
            yield return $"Database '{database.Name}' has corrupt files, so some reads fail. Check the disk, stop the node, and run 'harper repair'";
        foreach (var database in databases.All)
        {
            if (database is DatabaseHandle { IsCorrupt: false, Verification.Failure: { } failure })
                yield return $"The files of database '{database.Name}' could not be verified: {failure.Message}";
        }

        foreach (var folder in databases.Aside.Where(folder => folder.EndsWith(CorruptSuffix, StringComparison.Ordinal)))
            yield return $"This node has replaced corrupt files of a database. Check the disk and the log, and delete {folder} to clear this alarm";
    }

    public static string Refusal(DatabaseName name, string damage) =>
        $"{damage} This node knows no other that could give back what is lost. Put a backup in place, or run 'harper repair {name}' to see what can be saved: it gives up nothing unless you add --accept-loss.";

    /// <summary>Puts mended files in the place of the damaged ones, which are kept beside them.</summary>
    /// <returns>Whether rows must be copied from a peer.</returns>
    /// <exception cref="StoreException">No other node could give back what is lost.</exception>
    public static bool Mend(DatabaseName name, string folder, StoreException damage, NodeServices services, ILoggingAdapter log)
    {
        log.Error(
            "Database [{0}]: {1} What is left is taken over, peers are asked for the rest: the node keeps the readable rows, and copies the others from a peer",
            name, damage.Message);
        var hasPeers = !name.IsSystem;
        // The members are listed in this very database, so look into the mended files.
        Action<IOrderedStore>? look = name.IsSystem ? store => hasPeers = services.HasPeers(name, services.OpenEngine(name, store, services.Clock.NowMs)) : null;
        var mending = StoreMending.Run(services.Stores, folder, name, services.Self, Guid.NewGuid, look, services.Dialect);
        if (!hasPeers)
        {
            mending.Discard();
            throw new StoreException(StoreFault.Corrupt, Refusal(name, damage.Message), damage);
        }

        var aside = services.Folders.AsideOf(name, services.Clock.NowMs) + CorruptSuffix;
        mending.Accept(aside);
        foreach (var line in mending.Report.Lines()) log.Error("{0}", line);
        log.Warning("Database [{0}]: its damaged files are in {1}; nothing removes them but you", name, aside);
        return mending.Report.NeedsRows;
    }
}
