using Akka.Event;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;

namespace Harper.Actors.Membership;

/// <summary>
/// Gives a removed node empty databases before it rejoins (rule 25). While it was no member the cluster forgot what was deleted, so its old rows would bring
/// deleted data back. The old files stay beside the new ones under another name, with what was written while the node was out. Only the operator removes them.
/// </summary>
internal sealed class DatabasesSetAside(IDatabaseDirectory databases, ILoggingAdapter log)
{
    /// <summary>True when the databases were set aside and this node has no node record again yet.</summary>
    private volatile bool _done;

    /// <summary>Called while this node is a member: its databases now hold the cluster's data, so another removal sets them aside again.</summary>
    public void OnMember() => _done = false;

    /// <summary>
    /// Writes this node's own record. If the node was removed, its databases are set aside first: once the record is written, the other nodes would get the
    /// rows that they have deleted.
    /// </summary>
    public async Task<CommitResult> WriteAsync(MembershipSettings settings, bool removed, Func<Task<CommitResult>> write)
    {
        if (removed && !_done) await RunAsync(settings).ConfigureAwait(false);
        return await write().ConfigureAwait(false);
    }

    /// <summary>Sets the databases aside now. Also called when a member says that this node was removed.</summary>
    public async Task<CommitResult> RunAsync(MembershipSettings settings)
    {
        foreach (var database in databases.All.Where(database => Flows(database, settings)).OrderBy(database => database.Name.Value, StringComparer.Ordinal))
        {
            if (await databases.SetAsideAsync(database.Name, settings.Databases.Includes(database.Name)).ConfigureAwait(false) is not { } folder) continue;
            log.Warning(
                "This node was removed from the cluster and rejoins it: database {Database} begins empty and is copied from the others. Its old files, with all that "
                + "was written here alone, were set aside in {Folder}; nothing removes them but you.", database.Name, folder);
        }

        _done = true;
        return new CommitResult.Applied(true);
    }

    private static bool Flows(IDatabaseHandle database, MembershipSettings settings) =>
        !database.Name.IsSystem && database.Engine.Catalog.Tables.Values.Any(table => table.Replicate ?? settings.Databases.Includes(database.Name));
}
