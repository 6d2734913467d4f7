using Harper.Core.Identity;
using Harper.Core.Operations.Writes;

namespace Harper.Actors.Operations.Data;

/// <summary>Waits until other nodes have a write (R-TXN-17).</summary>
public interface IWriteConfirmation
{
    /// <summary>Refuses a number of nodes that cannot be reached, before anything is written.</summary>
    /// <exception cref="Core.Operations.OperationError">400: fewer nodes than that hold the database.</exception>
    void Check(DatabaseName database, ConfirmationWish wish);

    /// <summary>Waits until the wished number of distinct nodes has durably stored what this node wrote at the position.</summary>
    /// <exception cref="Core.Operations.OperationError">504: too few nodes confirmed in time. The write stays, and goes on replicating.</exception>
    Task WaitAsync(DatabaseName database, double position, ConfirmationWish wish, CancellationToken cancellation);

    /// <summary>The same, and until as many as needed of each group have stored it.</summary>
    internal Task WaitAmongAsync(
        DatabaseName database, double position, ConfirmationWish wish, List<(List<NodeName> Peers, int Needed)> groups, CancellationToken cancellation) =>
        WaitAsync(database, position, wish, cancellation);

    /// <summary>The peers that get the changes of a table, with those that are away. Null: the members are not known yet.</summary>
    internal List<Node.MemberPresence>? ReceiversOf(DatabaseName database, TableName table) => [];

    /// <summary>The peers that get only some rows of a table, each with the condition that those meet.</summary>
    internal Dictionary<NodeName, Core.Edges.RowCondition> FiltersOf(DatabaseName database, TableName table) => [];

    /// <summary>See <see cref="ConfirmationWish.Bystanders"/>. Null: every peer gets the write.</summary>
    internal List<HashSet<NodeName>>? BystandersOf(Databases.IDatabaseHandle database, Core.Records.Stamp written) => null;
}
