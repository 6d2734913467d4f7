using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Actors.Operations.Prepared;

/// <summary>A table as one catalogue of one open database has it.</summary>
internal sealed record BoundTable(DatabaseHandle Database, DatabaseCatalog Catalog, TableDefinition Definition)
{
    /// <summary>False once the schema has changed, or the database was closed.</summary>
    public bool IsCurrent => ReferenceEquals(Database.Engine.Catalog, Catalog) && Database.IsOpen;

    /// <summary>False: a read needs a session, whose view knows what the replica lacks.</summary>
    public bool ServesAllReads => new Core.Positions.ReplicaState(Database.Engine.Positions).ServesAllReads;

    /// <summary>Null: there is no such table, or its records may lie on other nodes, or it is one of <c>system</c>.</summary>
    public static BoundTable? Find(IDatabaseDirectory databases, DatabaseName database, TableName table) =>
        !database.IsSystem && databases.Find(database) is DatabaseHandle { Engine.Catalog: var catalog } open
        && catalog.Find(table) is { } definition && definition.Allows(TableFeature.ShortWay)
            ? new BoundTable(open, catalog, definition) : null;
}
