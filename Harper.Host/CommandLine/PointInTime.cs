using Harper.Actors.Backups;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Backup;
using Harper.Core.Backups;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Mending;
using Harper.Core.Schema;
using Harper.Core.Storage;

namespace Harper.Host.CommandLine;

/// <summary>
/// <c>harper restore --until</c>: prepares databases as they were at a time. Each begins as a backup from before that time, and is brought forward by the log
/// of the first state that was kept after it: a backup, files that were set aside, or the node's present files.
/// </summary>
/// <param name="backups">Of one node, oldest first.</param>
internal sealed class PointInTime(List<BackupFile> backups, DateTime until, DatabaseFolders folders, IStoreFactory stores, TextWriter output)
{
    private readonly double _untilMs = (until - DateTime.UnixEpoch).TotalMilliseconds;

    /// <param name="prepared">Gets the databases whose files lie ready in <see cref="StoreMending.PendingOf"/>, or were begun there.</param>
    public async Task PrepareAsync(string? only, List<DatabaseName> prepared, CancellationToken cancellation)
    {
        var (before, after) = (backups.FindLast(backup => backup.Begun <= until), backups.Find(backup => backup.Begun > until));
        var earlier = before is null ? [] : await UnpackAsync(before, default, null, cancellation).ConfigureAwait(false);
        var later = after is null ? folders.FindDatabases(stores) : await UnpackAsync(after, default, null, cancellation).ConfigureAwait(false);
        foreach (var name in earlier.Union(later).Where(name => only is null || name.Value == only).ToList())
        {
            var scratch = folders.FolderOf(name) + SavedDatabase.Mark + "later";
            try
            {
                prepared.Add(name);
                using var store = stores.Open(await FindLaterAsync(name, after, scratch, cancellation).ConfigureAwait(false));
                if (!await ReplayAsync(Open(name, store), earlier.Contains(name), cancellation).ConfigureAwait(false))
                {
                    prepared.Remove(name);
                    stores.Remove(StoreMending.PendingOf(folders.FolderOf(name)));
                    await output.WriteLineAsync($"Database '{name}' did not exist then, and is left as it is", CancellationToken.None).ConfigureAwait(false);
                }
            }
            finally
            {
                stores.Remove(scratch);
            }
        }
    }

    /// <summary>Files that were set aside count, so that a second try with a later time finds what the first one took away.</summary>
    private async Task<string> FindLaterAsync(DatabaseName name, BackupFile? after, string scratch, CancellationToken cancellation)
    {
        var present = folders.FolderOf(name);
        var (first, last) = (folders.AsideOf(name, _untilMs), folders.AsideOf(name, ((after?.Begun ?? DateTime.UtcNow) - DateTime.UnixEpoch).TotalMilliseconds));
        var parent = Path.GetDirectoryName(first)!;
        var aside = stores.FindFolders(parent).Select(folder => Path.Combine(parent, folder))
            .FirstOrDefault(folder => string.CompareOrdinal(folder, first) > 0 && string.CompareOrdinal(folder, last) <= 0 && WasInUse(folder));
        if (aside is not null) return aside;
        if (after is null && WasInUse(present)) return present;
        if (after is not null && (await UnpackAsync(after, name, scratch, cancellation).ConfigureAwait(false)).Contains(name)) return scratch;
        throw new CommandFailure($"no log of database '{name}' reaches {until:u}: it was dropped, or no backup was taken after that time. "
            + "Take one into the same folder with 'harper backup', restore a backup without --until, or choose another --database. Nothing was changed");
    }

    /// <summary>Restored files that no node has opened know nothing of the time after their backup.</summary>
    private bool WasInUse(string folder) => stores.Exists(folder) && !File.Exists(Path.Combine(folder, BackupArchive.RestoredMark));

    /// <returns>False: the database had no table at that time.</returns>
    private async Task<bool> ReplayAsync(DatabaseEngine later, bool existedBefore, CancellationToken cancellation)
    {
        var pending = StoreMending.PendingOf(folders.FolderOf(later.Name));
        List<BackupFile?> starts = existedBefore ? [.. backups.Where(backup => backup.Begun <= until).Reverse()] : [];
        // A whole log needs no backup. But one that begins after the time belongs to a successor of the database that is asked for.
        if (!existedBefore || (later.ReadLog(0, 1).Transactions is [var oldest, ..] && oldest.Position <= _untilMs)) starts.Add(null);
        string? refusal = null;
        foreach (var start in starts)
        {
            stores.Remove(pending);
            if (start is not null && !(await UnpackAsync(start, later.Name, pending, cancellation).ConfigureAwait(false)).Contains(later.Name)) continue;
            using var store = stores.Open(pending);
            var (database, from) = (Open(later.Name, store), start is null ? "its creation" : Path.GetFileName(start.Path));
            if (LogReplay.Obstacle(database, later, _untilMs) is { } obstacle)
            {
                refusal ??= $"from {from}, because {obstacle}";
                continue;
            }

            var saved = database.Catalog;
            var replayed = LogReplay.Run(database, later, _untilMs, cancellation);
            if (start is null && database.Catalog.Tables.Count + database.Catalog.Dropped.Count == 0) return false;
            using (var nothing = store.CreateBatch()) store.Write(nothing, sync: true);
            await File.WriteAllBytesAsync(Path.Combine(pending, BackupArchive.RestoredMark), [], cancellation).ConfigureAwait(false);
            Report(database, later, from, replayed, saved);
            return true;
        }
        throw new CommandFailure($"database '{later.Name}' cannot be brought to {until:u} {refusal}. Restore a backup without --until. Nothing was changed");
    }

    private void Report(DatabaseEngine database, DatabaseEngine later, string from, Replayed replayed, DatabaseCatalog saved)
    {
        var last = database.Positions.Head > 0 ? $"; its last change is of {DateTime.UnixEpoch.AddMilliseconds(database.Positions.Head):yyyy-MM-dd'T'HH:mm:ss.fff'Z'}" : "";
        output.WriteLine($"Database '{database.Name}': {replayed.Transactions} transactions after {from} are replayed{last}");
        if (replayed.SetAside > 0) output.WriteLine($"  {replayed.SetAside} more went into the quarantine, and are left out");
        foreach (var (name, isDelete, at) in later.ReadUnlogged().Except(database.ReadUnlogged()))
        {
            var (what, remedy) = isDelete ? ("lost records by delete_records_before", "run it again to delete them again")
                : ("was repaired by a comparison with a peer", "run 'harper verify', or use the backups of that peer");
            output.WriteLine($"  Table '{name}' {what}, last at {DateTime.UnixEpoch.AddMilliseconds(at):u}. That is not replayed: {remedy}");
        }

        foreach (var (table, attribute, isLeftOut) in TableReplay.InDoubt(saved, later.StoredTables, _untilMs))
            output.WriteLine($"  Attribute '{attribute}' of table '{table}' " + (isLeftOut
                ? "was dropped later, and the backup lacks its type and rules. Its values are there: declare it again, by a schema file or create_attribute"
                : "was dropped at an unknown time, and recreated later. It is there: drop it again if it was gone by then"));
        if (later.Catalog.Lacking(TableFeature.WholeBackup).Select(table => table.Name.Value).Order().ToList() is [_, ..] spread)
            output.WriteLine($"  Of {string.Join(", ", spread)} it holds this node's share and its own writes: restore every node to the same time");
        if (!later.Positions.Confirmed.IsEmpty && !database.Name.IsSystem)
            output.WriteLine($"  Later changes come back from any peer that is not restored too: {string.Join(", ", later.Positions.Confirmed.Keys.Order())}");
    }

    /// <summary>Nothing is synced until the end, because a restore that is cut off begins anew.</summary>
    private DatabaseEngine Open(DatabaseName name, IOrderedStore store) =>
        DatabaseEngine.Open(
            store, name, new NodeName(backups[0].Node), EngineSettings.Default with { Sync = false, GuardsBorders = false }, _untilMs, Guid.NewGuid);

    /// <returns>All databases of the backup.</returns>
    private async Task<List<DatabaseName>> UnpackAsync(BackupFile backup, DatabaseName wanted, string? into, CancellationToken cancellation)
    {
        var names = new List<DatabaseName>();
        if (into is not null) stores.Remove(into);
        using var archive = File.OpenRead(backup.Path);
        try
        {
            await BackupArchive.UnpackAsync(archive, name => name == wanted ? into : null, names.Add, cancellation).ConfigureAwait(false);
            return names;
        }
        catch (InvalidDataException broken)
        {
            throw new InvalidDataException($"{backup.Path}: {broken.Message}", broken);
        }
    }
}
