using System.Collections.Concurrent;
using Harper.Actors.Databases;
using Harper.Actors.Node;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Actors.Borders;

/// <summary>
/// Tells whether a node is outside of a strict place. What such a node writes beside its databases must then show no record, because a file does not know
/// which table its bytes come from.
/// </summary>
internal static class Outsiders
{
    /// <summary>Code that writes passing files knows its node only by the folder for them, and a process may have several nodes.</summary>
    private static readonly ConcurrentDictionary<string, (IDatabaseDirectory Databases, IClusterMembers Members)> ByFolder = new();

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
    public static Action Watch(string folder, IDatabaseDirectory databases, IClusterMembers members)
    {
        ByFolder[folder] = (databases, members);
        return () => ByFolder.TryRemove(KeyValuePair.Create(folder, (databases, members)));
    }

    public static bool Owns(string folder) => ByFolder.Any(node =>
        (folder == node.Key || folder.StartsWith(node.Key + Path.DirectorySeparatorChar, StringComparison.Ordinal)) && node.Value.Databases.IsOutside());

    /// <summary>Whether the node has peers, any of which may have made a strict table of which it has not heard.</summary>
    public static bool MayNotKnow(string folder) => ByFolder.TryGetValue(folder, out var node)
        && node.Databases.All.Select(database => database.Name).Append(DatabaseName.Data).Any(name => node.Members.Of(name) is [_, ..]);

    /// <summary>Whether the node knows all tables for which an operation may hold records, and may store these.</summary>
    public static bool MayStore(string folder, OperationNames names) => ByFolder.TryGetValue(folder, out var node) && names.HoldsOnly((name, table) =>
        node.Databases.All.Any(database => database.Name.Value == name
            && database.Engine.Catalog.Tables.Values.Any(known => known.Name.Value == table && !database.Engine.IsOutside(known))));

    /// <summary>A table that is exported under the empty name would take the paths and topics of strict tables which this node does not export.</summary>
    public static IEnumerable<string> StrictPaths(this IDatabaseDirectory databases) => databases.All
        .SelectMany(database => database.Engine.Catalog.Tables.Values).Where(table => table.IsStrict).Select(PathOf).Where(path => path.Length > 0);

    public static string PathOf(TableDefinition table) => table.ExportPath ?? table.Name.Value;

    /// <summary>The key for a new passing file; null: it needs none.</summary>
    public static Keystream? KeyFor(string folder) => Owns(folder) ? new Keystream() : null;
}
