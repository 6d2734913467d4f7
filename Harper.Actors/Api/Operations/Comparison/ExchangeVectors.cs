using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Commit;
using Harper.Core.Identity;

namespace Harper.Actors.Operations.Verification;

/// <summary>The vectors that go with the rows of <c>exchange_rows</c>, in the request and in the response. Null: an earlier release did not say.</summary>
/// <param name="Taken">Shows which tombstones of the other node were no deletes (rule 34).</param>
/// <param name="Through">Also has the origins for which the node cannot vouch, and so shows a rollback (rule 22).</param>
internal sealed record ExchangeVectors(ImmutableDictionary<NodeName, double>? Taken, ImmutableDictionary<NodeName, double>? Through)
{
    private const string ThroughMember = "through";

    /// <summary>Must be called before the rows are read, so that it claims no change that they lack.</summary>
    public static ExchangeVectors Of(IDatabaseEngine engine, TableName table)
    {
        var positions = engine.Positions;
        return new(RowHealing.Taken(positions, engine.Counts.QuarantinedTransactions, table), positions.Through);
    }

    public static ExchangeVectors Read(Func<string, JsonElement?> member) =>
        new(TakenVersions.Read(member(TakenVersions.Member)), TakenVersions.Read(member(ThroughMember)));

    public void Write(Utf8JsonWriter writer)
    {
        if (Taken is not null) TakenVersions.Write(writer, Taken);
        if (Through is not null) TakenVersions.Write(writer, Through, ThroughMember);
    }

    public CommitRequest.MergeRows Merge(ImmutableArray<CopiedChange> rows, NodeName from) => new(rows, from) { Taken = Taken, Vector = Through };
}
