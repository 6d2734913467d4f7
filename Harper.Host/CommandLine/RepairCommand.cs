using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Platforms;
using Harper.Core.Identity;
using Harper.Core.Mending;
using Harper.Core.Storage;
using Harper.Host.Composition;
using Harper.Host.Configuration;
using Harper.Storage.Rocks;

namespace Harper.Host.CommandLine;

/// <summary>
/// <c>harper repair</c>: says what is damaged in the databases of a node that does not run, and what is lost. It mends damage that loses no data, and the rest
/// only if the operator accepts the loss.
/// </summary>
internal static class RepairCommand
{
    public static Task<int> RunAsync(string? database, bool acceptLoss, TextWriter output, TextWriter errors) => CommandFailure.GuardAsync(
        () => Task.FromResult(Run(database, acceptLoss, output)), errors);

    private static int Run(string? database, bool acceptLoss, TextWriter output)
    {
        var config = HarperConfigLoader.OfThisProcess([]).Load().Config ?? throw new CommandFailure("the configuration cannot be read; see harper config check");
        try
        {
            using var root = RootFolder.Take(config);
            using var stores = new RocksStoreFactory(new RocksSettings { Platform = Platform.Current });
            var folders = FoldersOf(config);
            foreach (var parent in folders.Parents) StoreMending.Finish(stores, parent);
            var names = folders.FindDatabases(stores).ToList();
            if (database is not null && !names.Contains(new DatabaseName(database))) throw new CommandFailure($"there is no database '{database}' in {folders.Root}");
            var isWhole = true;
            foreach (var name in names.Where(name => database is null || name.Value == database)) isWhole &= Repair(name, folders, stores, new NodeName(config.NodeName), acceptLoss, output);
            return isWhole ? 0 : 1;
        }
        catch (HostStartException refused)
        {
            throw new CommandFailure(refused.Message);
        }
        catch (StoreException failed)
        {
            throw new CommandFailure(failed.Message);
        }
    }

    public static DatabaseFolders FoldersOf(HarperConfig config) =>
        new(config.Storage.Path, config.Storage.DatabasePaths.ToImmutableDictionary(pair => new DatabaseName(pair.Key), pair => pair.Value));

    /// <returns>False if data would be lost and the operator has not accepted that.</returns>
    private static bool Repair(DatabaseName name, DatabaseFolders folders, RocksStoreFactory stores, NodeName self, bool acceptLoss, TextWriter output)
    {
        var folder = folders.FolderOf(name);
        var mending = StoreMending.Run(stores, folder, name, self, Guid.NewGuid, look: null, Postgres.PostgresModule.Dialect);
        if (mending.Report.Damage.IsEmpty)
        {
            mending.Discard();
            output.WriteLine($"Database '{name}': nothing is damaged");
            return true;
        }

        foreach (var line in mending.Report.Lines()) output.WriteLine(line);
        if (!mending.Report.LosesNothing && !acceptLoss)
        {
            mending.Discard();
            output.WriteLine($"Nothing was changed. To discard the lost data: harper repair {Terminal.Argument($"{name}")} --accept-loss");
            return false;
        }

        var aside = folders.AsideOf(name, (DateTime.UtcNow - DateTime.UnixEpoch).TotalMilliseconds);
        mending.Accept(aside);
        output.WriteLine($"Database '{name}' is repaired. Its damaged files are in {aside}; delete them when you no longer need them");
        return true;
    }
}
