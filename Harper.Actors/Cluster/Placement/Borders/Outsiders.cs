using System.Collections.Concurrent;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Actors.Borders;

/// <summary>
/// Tells whether a node is outside of a strict place. What such a node writes beside its databases must then show no record, because a file does not know
/// which table its bytes come from.
/// </summary>
internal static class Outsiders
{
    /// <summary>Code that writes passing files knows its node only by the folder for them, and a process may have several nodes.</summary>
    private static readonly ConcurrentDictionary<string, IDatabaseDirectory> ByFolder = new();

    public static IEnumerable<TableDefinition> TablesKeptOut(this IDatabaseDirectory databases) => databases.All
        .Where(database => database.Engine.Catalog.HasStrictTables)
        .SelectMany(database => database.Engine.Catalog.Tables.Values.Where(database.Engine.IsOutside));

    public static bool IsOutside(this IDatabaseDirectory databases) => databases.TablesKeptOut().Any();

    /// <summary>A member that has no table yet, or is being copied to, may be outside of a place of which it has not heard.</summary>
    public static bool MayBeOutside(this IDatabaseDirectory databases, bool hasPeers) => databases.IsOutside()
        || (hasPeers && (databases.All.All(database => database.Name.IsSystem || database.Engine.Catalog.Tables.Count == 0)
            || databases.All.Any(database => database.Engine.Positions.Copy is not null)));

    public static bool IsOutside(this IDatabaseDirectory databases, DatabaseName name, TableName table) =>
        databases.Find(name)?.Engine is { } engine && engine.Catalog.Find(table) is { } found && engine.IsOutside(found);

    /// <summary>Says whose passing files a folder and those below it hold. The result takes that back.</summary>
    public static Action Watch(string folder, IDatabaseDirectory databases)
    {
        ByFolder[folder] = databases;
        return () => ByFolder.TryRemove(KeyValuePair.Create(folder, databases));
    }

    public static bool Owns(string folder) => ByFolder.Any(node =>
        (folder == node.Key || folder.StartsWith(node.Key + Path.DirectorySeparatorChar, StringComparison.Ordinal)) && node.Value.IsOutside());

    /// <summary>The key for a new passing file; null: it needs none.</summary>
    public static Keystream? KeyFor(string folder) => Owns(folder) ? new Keystream() : null;
}
