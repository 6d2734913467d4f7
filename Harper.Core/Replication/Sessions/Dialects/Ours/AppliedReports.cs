using Harper.Core.Commit;
using Harper.Core.Membership;
using Harper.Core.Records;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>Tells a source which Raft commits this node has applied, so that its stream can omit them (rule 39).</summary>
internal static class AppliedReports
{
    /// <summary>How long a voter waits for Raft to bring a commit before it lets the stream send it.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    public static void Answer(ReceivingSteps step, Stamp asked)
    {
        if (step.State.Phase is ReceivingPhase.Naming or ReceivingPhase.Ended) return;
        var (positions, origin) = (step.Moment.Positions, asked.Origin);
        var isComplete = step.State.Phase == ReceivingPhase.Streaming && positions.Copy is null
            && positions.CoveredOf(origin).Includes(step.State.Passing.Under(origin) ?? TableFilter.All);
        var version = isComplete ? positions.Through.GetValueOrDefault(origin) : 0;
        if (version > 0)
        {
            ReceivingFigures.OnStreamed(step, Math.Min(version, asked.Version), step.Figures.Drained);

            // Raft commits are applied without fsync. The position that the source sends next is confirmed after this one.
            step.Apply(new CommitRequest.Sync(), null);
        }

        step.Send(new ControlFrame.AppliedReport(new Stamp(version, origin)));
    }
}
