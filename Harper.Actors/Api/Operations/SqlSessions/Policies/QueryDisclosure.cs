using Harper.Actors.Databases;
using Harper.Actors.Operations.Verification;
using Harper.Core.Identity;

namespace Harper.Actors.Operations;

/// <summary>A statement can quote the rows of any table, so its text goes only to a peer that may receive all rows.</summary>
internal static class QueryDisclosure
{
    public static bool Allows(NodeName peer, IVerificationPeers peers, IDatabaseDirectory databases) => databases.All
        .Where(database => !database.Name.IsSystem && database.Engine.Catalog.Tables.Count > 0)
        .All(database => !database.Engine.Catalog.HasStrictTables && peers.SharesAll(peer, database.Name));
}
