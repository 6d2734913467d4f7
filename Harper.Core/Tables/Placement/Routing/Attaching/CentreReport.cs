using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Residency;

namespace Harper.Core.Routing;

/// <summary>What a hub tells an attached node about a spread table: how it routes it, and the last report of each member.</summary>
/// <param name="Routing">Null: the attached node shall keep its rows itself, and the hub's streams and copies bring them.</param>
internal sealed record CentreReport(TableRouting? Routing, ImmutableArray<(HolderNode Node, RoutingReport? Report)> Members)
{
    public static readonly CentreReport Keep = new(null, []);

    /// <exception cref="InvalidDataException">The bytes are no report.</exception>
    public static CentreReport Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        if (from.Counted() is not { IsEmpty: false } routing) return Keep;
        var members = ImmutableArray.CreateBuilder<(HolderNode, RoutingReport?)>();
        while (!from.AtEnd)
        {
            var (name, shard, state, takesNoShare) = (new NodeName(from.Text()), from.Number(), (HolderState)from.Number(), from.Number() != 0);
            var report = from.Counted() is { IsEmpty: false } said ? RoutingReport.Read(said) : null;
            members.Add((new HolderNode(name, shard > 0 ? shard - 1 : null, state, report?.Life ?? "")
            {
                TakesNoShare = takesNoShare,
                Trouble = state == HolderState.Present ? null : "it does not answer the hub",
            }, report));
        }

        return new CentreReport(TableRouting.Read(routing), members.DrainToImmutable());
    }

    public ReadOnlyMemory<byte> Write()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Counted(Routing is null ? [] : Routing.Write().Span);
        foreach (var (node, report) in Members)
        {
            to.Text(node.Name.Value);
            to.Number(node.Shard + 1 ?? 0);
            to.Number((int)node.State);
            to.Number(node.TakesNoShare ? 1 : 0);
            to.Counted(report is null ? [] : report.Write().Span);
        }

        return bytes.WrittenMemory;
    }
}
