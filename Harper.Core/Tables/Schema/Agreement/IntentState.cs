namespace Harper.Core.Schema;

/// <summary>Marks a staging table as holding the write intents of a large transaction (ADR 46). It is stored in the declaration.</summary>
/// <param name="Owner">Identifies the transaction.</param>
/// <param name="Order">Among the intent tables of one transaction, the highest has the latest version of a row.</param>
/// <param name="TableVersion">The version of the target's declaration from which it has its columns and indexes.</param>
internal sealed record IntentState(Guid Owner, int Order, double TableVersion, string? User)
{
    public bool IsCommitted { get; init; }
}
