using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Routing;
using Harper.Core.Storage.Layout;

namespace Harper.Actors.Routing;

/// <summary>
/// A holder also confirms a write that it has set aside because its version is ahead of the holder's clock (rule 24). The passing row must stay meanwhile,
/// or no node would show a write that was acknowledged.
/// </summary>
internal static class HeldWrites
{
    public const byte Topic = 32;

    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(500);

    /// <summary>Lowers what was delivered to what the peers have applied. Only those are asked whose clocks are not known to be far enough.</summary>
    /// <param name="before">The result of the last call.</param>
    public static async ValueTask<ImmutableDictionary<NodeName, double>> AppliedAsync(
        RoutedTable routed, ImmutableDictionary<NodeName, double> delivered, ImmutableDictionary<NodeName, double> before)
    {
        // What a node has placed is never later than its clock.
        var doubted = delivered.Keys.Where(peer => Math.Min(delivered[peer], routed.Deliveries.OwedTo(peer)) is var written
            && written > before.GetValueOrDefault(peer)
            && written > (routed.Reports.GetValueOrDefault(peer)?.PlacedTo ?? 0) + EngineSettings.Default.MaxClockAheadMs).ToList();
        if (doubted.Count == 0) return delivered;
        var applied = await Task.WhenAll(doubted.Select(peer => AskAsync(routed, peer))).ConfigureAwait(false);
        foreach (var (peer, to) in doubted.Zip(applied)) delivered = delivered.SetItem(peer, Math.Min(delivered[peer], to ?? before.GetValueOrDefault(peer)));
        return delivered;
    }

    public static Task<ReadOnlyMemory<byte>> AnswerAsync(RoutedTable table, RoutedQuestion question)
    {
        var applied = table.Table.Database.Engine.Positions.HeldBack.GetValueOrDefault(question.Asker, double.PositiveInfinity);
        return Task.FromResult(new ByteBuilder(8).Double(applied).WrittenMemory);
    }

    private static async Task<double?> AskAsync(RoutedTable routed, NodeName peer)
    {
        if (!routed.IsPresent(peer)) return null;
        var (answer, _) = await routed.AskAsync(peer, Topic, default, Patience, CancellationToken.None).ConfigureAwait(false);
        return answer is { Body.Length: sizeof(double) } ? new ByteParser(answer.Body.Span).Double() : null;
    }
}
