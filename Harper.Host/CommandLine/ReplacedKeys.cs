using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Mending;
using Harper.Core.Schema;
using Harper.Core.Storage;

namespace Harper.Host.CommandLine;

/// <summary>Carries the keys that a node has generated since a backup over the restore of that backup, so that it gives none of them again.</summary>
internal sealed class ReplacedKeys(DatabaseFolders folders, IStoreFactory stores, NodeName self)
{
    private readonly double _now = (DateTime.UtcNow - DateTime.UnixEpoch).TotalMilliseconds;

    /// <param name="replaced">The databases whose successors lie ready in <see cref="StoreMending.PendingOf"/>.</param>
    public void Keep(List<DatabaseName> replaced)
    {
        var used = UsedKeys.None;
        foreach (var name in replaced)
            Use(name, folders.FolderOf(name), old => used = used.With(old.GeneratedKeys(_now)).With(old.Catalog.Find(SystemTables.Nodes)?.UsedKeys.All ?? []));
        if (used.All.IsEmpty) return;
        var system = folders.FolderOf(DatabaseName.System);
        Use(
            DatabaseName.System,
            replaced.Contains(DatabaseName.System) ? StoreMending.PendingOf(system) : system,
            next => next.Commit([new CommitRequest.Schema([new SchemaEdit.NoteUsedKeys(used)])], _now));
    }

    private void Use(DatabaseName name, string folder, Action<IDatabaseEngine> work)
    {
        try
        {
            if (!stores.Exists(folder)) return;
            using var store = stores.Open(folder);
            work(DatabaseEngine.Open(store, name, self, EngineSettings.Default, _now, Guid.NewGuid));
        }
        catch (StoreException)
        {
            // Damage is a usual reason for a restore, and must not stop it.
        }
    }
}
