using Harper.Core.Operations;

namespace Harper.Core.Sql.Postgres;

/// <summary>What a statement may ask about the sessions of the cluster.</summary>
internal interface ISessionControl
{
    ISlotControl Slots { get; }

    /// <summary>Sends a warning to the statement's own client.</summary>
    void Warn(string message);

    Task<ClusterActivity> ReadAsync();

    /// <param name="resets">All nodes first discard their statistics.</param>
    Task<List<StatementTotals>> ReadStatementsAsync(bool resets);

    Task<TransactionSnapshot> ReadSnapshotAsync();

    /// <param name="waitMilliseconds">How long to wait for the session to end; 0: not at all.</param>
    /// <returns>False: there is no such session, or it has not ended in time.</returns>
    Task<bool> SignalAsync(ClusterActivity activity, SessionSignal signal, long waitMilliseconds);
}
