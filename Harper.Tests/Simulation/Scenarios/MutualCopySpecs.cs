using Harper.Core.Sessions;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Two nodes need full copies from each other (rule 21).</summary>
public sealed class MutualCopySpecs
{
    /// <summary>The second copy is requested while the first is being read, or while its end is in flight.</summary>
    [Theory]
    [InlineData(SendingPhase.Copying)]
    [InlineData(SendingPhase.Streaming)]
    public void Two_slow_copies_in_opposite_directions_should_both_finish_without_interruption(SendingPhase phase) =>
        Scenario.Run(Feature.Eventual | Feature.SmallThresholds, 4, (history, cluster) =>
        {
            history.Run(30);
            Recovery.Run(cluster);
            var (one, other) = (cluster.Nodes[0], cluster.Nodes[1]);
            cluster.CopyPauseMs = 2_000;

            var first = cluster.Between(one, other)!;
            var firstBefore = CompletedCopies(first);
            cluster.Resync(one, other);
            cluster.Until("the first copy begins", () => PhaseOf(first) == SendingPhase.Copying);
            cluster.Until("the first copy reaches the phase", () => PhaseOf(first) == phase);
            Assert.Equal(firstBefore, CompletedCopies(first));

            cluster.Until("the other direction is connected", () => cluster.Between(other, one) is not null);
            var second = cluster.Between(other, one)!;
            cluster.Resync(other, one);
            cluster.Until("the first copy ends", () => first.IsClosed || CompletedCopies(first) > firstBefore);
            Assert.Equal(firstBefore + 1, CompletedCopies(first));
            cluster.Until("the second copy ends", () => second.IsClosed || CompletedCopies(second) > 0);
            Assert.Equal(1, CompletedCopies(second));

            cluster.CopyPauseMs = 0;
            Recovery.Run(cluster);
        });

    private static int CompletedCopies(SimulatedSession session) => ((OurReceivingEnd)session.Receiving).State.Copying.Completed;

    private static SendingPhase? PhaseOf(SimulatedSession session) => ((OurSendingEnd)session.Sending).State?.Phase;
}
