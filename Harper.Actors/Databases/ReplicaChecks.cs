using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Actors.Databases;

/// <summary>Applies <see cref="ReplicaState"/> to an open database.</summary>
internal static class ReplicaChecks
{
    public static ReplicaState Replica(this IDatabaseHandle database) => new(database.Engine.Positions, database.Engine.Counts.MissingBlobs);

    /// <exception cref="OperationError">503.</exception>
    public static void RequireReplica(this IDatabaseHandle database, ReplicaUse use, TableDefinition? table = null)
    {
        var replica = database.Replica();
        if (replica.GapFor(use, table) is ReplicaGap.Rows or ReplicaGap.Commits) throw ReplicaErrors.Unavailable(database.Name, replica.Positions);
    }

    /// <summary>The same after a wait.</summary>
    public static async ValueTask RequireReplicaAsync(this IDatabaseHandle database, ReplicaUse use, TimeSpan patience, CancellationToken cancellation)
    {
        if (!await database.WaitUntilAsync(() => database.Replica().Allows(use), patience, cancellation).ConfigureAwait(false)) database.RequireReplica(use);
    }

    /// <summary>Opens a view that refuses to read the tables which are incomplete in it.</summary>
    public static IReadView OpenClientView(this IDatabaseHandle database)
    {
        // The snapshot lies between these two states, so it may lack what either of them lacks.
        var before = database.Engine.Positions;
        var view = database.OpenView();
        var after = database.Engine.Readable;
        if (new ReplicaState(before).ServesAllReads && new ReplicaState(after).ServesAllReads) return view;
        var both = before with
        {
            Missing = before.Missing is null || after.Missing?.Cause > before.Missing.Cause ? after.Missing : before.Missing,
            Copy = before.Copy ?? after.Copy,
            Rest = before.Rest ?? after.Rest,
            Seen = after.Seen,
        };
        return new IncompleteView(view, new ReplicaState(both));
    }

    /// <summary>Whether a new replica of these tables has rows to wait for. No node waits for those of an edge.</summary>
    public static bool IsSourceOfRows(this IDatabaseHandle database, TableFilter tables) =>
        !database.Engine.Positions.IsEdge
        && (!database.Replica().Allows(ReplicaUse.Copy) || database.Engine.Counts.Rows.Any(table => table.Value > 0 && tables.Allows(table.Key)));

    /// <summary>An unknown name may belong to a table of a database that is closed or incomplete, so it must not be reported as absent.</summary>
    /// <exception cref="OperationError">503, without names, because the caller may be anonymous.</exception>
    public static void RequireAllTables(this IDatabaseDirectory databases)
    {
        if (databases.IsJoining()) throw ReplicaErrors.Joining();
        if (!databases.MayLackTables()) return;
        throw new OperationError(503, "A database is incomplete on this node, or closed for repair: try again, or use another node") { RetryAfterSeconds = 5 };
    }

    public static bool MayLackTables(this IDatabaseDirectory databases) =>
        databases.Closed.Any() || databases.IsJoining() || databases.All.Any(database => !database.Replica().Allows(ReplicaUse.Copy));

    /// <inheritdoc cref="DatabaseDiscovery"/>
    public static bool IsJoining(this IDatabaseDirectory databases) => databases is DatabaseDirectory { Discovery.IsPending: true };

    /// <inheritdoc cref="DatabaseDiscovery.WaitAsync"/>
    public static Task AwaitDiscoveryAsync(this IDatabaseDirectory databases, CancellationToken cancellation) =>
        databases is DatabaseDirectory directory ? directory.Discovery.WaitAsync(cancellation) : Task.CompletedTask;

    public static bool IsNewToCluster(this IDatabaseDirectory databases, NodeName self) =>
        databases.Find(DatabaseName.System)?.Replica().HasOnlyWritesOf(self) == true;
}
