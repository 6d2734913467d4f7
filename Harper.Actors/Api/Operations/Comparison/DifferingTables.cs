using System.Text.Json.Nodes;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Status;
using Harper.Core.Identity;

namespace Harper.Actors.Operations.Verification;

/// <summary>
/// Counts the records of each table that were found to differ on an original. The counts are stored, because a restart mends nothing. One caller writes at a
/// time, and any thread may read.
/// </summary>
internal sealed class DifferingTables(IDatabaseDirectory databases)
{
    private const string Id = "differences";

    private readonly NodeStatus _status = new(databases);

    /// <summary>Tables that were dropped are left out.</summary>
    public IEnumerable<(DatabaseName Database, TableName Table, NodeName Peer, int Count)> All =>
        from entry in _status.Read(Id) is { } stored ? JsonNode.Parse(stored)!.AsArray() : []
        let found = (Database: new DatabaseName((string)entry[0]!), Table: new TableName((string)entry[1]!), new NodeName((string)entry[2]!), (int)entry[3]!)
        where databases.Find(found.Database)?.Engine.Catalog.Find(found.Table) is not null
        select found;

    public int CountOf(DatabaseName database, TableName table, NodeName peer) =>
        All.FirstOrDefault(each => (each.Database, each.Table, each.Peer) == (database, table, peer)).Count;

    public Task SetAsync(DatabaseName database, TableName table, NodeName peer, int count)
    {
        if (CountOf(database, table, peer) == count) return Task.CompletedTask;
        JsonArray all =
        [
            .. from each in All.Where(each => (each.Database, each.Table, each.Peer) != (database, table, peer))
                   .Append((Database: database, Table: table, Peer: peer, Count: count))
               where each.Count > 0
               orderby each.Database.Value, each.Table.Value, each.Peer.Value
               select new JsonArray(each.Database.Value, each.Table.Value, each.Peer.Value, each.Count),
        ];
        return all.Count == 0 ? _status.ClearAsync(Id, null) : _status.SetAsync(Id, all.ToJsonString(), null);
    }
}
