using Harper.Core.Positions;

namespace Harper.Actors.Databases;

/// <summary>Applies <see cref="ReplicaState"/> to an open database.</summary>
internal static class ReplicaChecks
{
    public static ReplicaState Replica(this IDatabaseHandle database) => new(database.Engine.Positions, database.Engine.Counts.MissingBlobs);
}
