using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Actors.Operations.Verification;

/// <summary>How two nodes compare a table. This class has the rules for one whose rows are whole on both.</summary>
internal class ComparisonRules
{
    private static readonly ComparisonRules Whole = new(), Partial = new OfPartialRows(), Routed = new OfShares();

    /// <param name="table">Null: it was dropped meanwhile.</param>
    public static ComparisonRules Of(TableDefinition? table) => table?.Residency is null ? Whole : table.IsRouted ? Routed : Partial;

    /// <summary>Tells the other node how this one keeps the rows.</summary>
    public virtual void Announce(Utf8JsonWriter json)
    {
    }

    /// <exception cref="OperationError">409: the other node would misread the rows.</exception>
    public virtual void AdmitExchange(TableName table, bool isSpreadThere)
    {
    }

    /// <summary>Null: the table is not compared now.</summary>
    /// <param name="inStep">No operator has asked, so a table whose rows are moving can wait.</param>
    public virtual Task<TableVerdict>? CompareAsync(
        IDatabaseHandle database, TableDefinition table, NodeName peer, IVerificationPeers peers, SpreadTables? spread, bool inStep,
        CancellationToken cancellation) => new TableComparison(database, table.Name, peer, peers).RunAsync(byHand: !inStep, cancellation);

    private class OfPartialRows : ComparisonRules
    {
        public override void Announce(Utf8JsonWriter json) => json.WriteBoolean("spread", true);

        /// <summary>A node that does not know that a table is spread would take the marks in partial rows for values (rule 29).</summary>
        public override void AdmitExchange(TableName table, bool isSpreadThere)
        {
            if (isSpreadThere) return;
            throw new OperationError(
                409, $"'{table}' is spread on only one of the two nodes: upgrade the other, or compare again when it has heard of the rule");
        }
    }

    private sealed class OfShares : OfPartialRows
    {
        public override void Announce(Utf8JsonWriter json)
        {
            base.Announce(json);
            json.WriteBoolean("routed", true);
        }

        public override void AdmitExchange(TableName table, bool isSpreadThere) =>
            throw new OperationError(409, $"'{table}' is routed on only one of the two nodes: compare again when it is 'in place' on both");

        public override Task<TableVerdict>? CompareAsync(
            IDatabaseHandle database, TableDefinition table, NodeName peer, IVerificationPeers peers, SpreadTables? spread, bool inStep,
            CancellationToken cancellation) => spread?.Of(database, table).Routed switch
            {
                { IsProven: false } when inStep => null,
                { Routing: { } routing } routed => new RoutedComparison(routed, routing, peer, cancellation).RunAsync(),
                _ => base.CompareAsync(database, table, peer, peers, spread, inStep, cancellation),
            };
    }
}
