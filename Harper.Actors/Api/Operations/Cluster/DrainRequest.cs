using System.Text.Json;
using Harper.Actors.Membership;
using Harper.Core.Membership;

namespace Harper.Actors.Cluster;

/// <summary>What <c>remove_node</c> asks of the node that is to leave. Between nodes it is the operation <c>drain_node</c>.</summary>
/// <param name="Step"><see cref="Begin"/>, <see cref="Watch"/> or <see cref="Cancel"/>.</param>
internal sealed record DrainRequest(string Name, string Step)
{
    public const string OperationName = "drain_node", Begin = "begin", Watch = "watch", Cancel = "cancel";

    /// <summary>A watching node is answered when the drain ends, or after so long.</summary>
    private const long WatchMs = 1000;

    public string Operation { get; } = OperationName;

    public async Task<DrainProgress> RunAsync(NodeLife life, CancellationToken cancellation)
    {
        if (Step == Begin && life.Facts is { IsLeaving: false, IsDeleted: false })
        {
            if (NodeDrain.Obstacles(life.Parts).ToList() is [_, ..] obstacles) return new DrainProgress(HasLeft: false, IsLeaving: false, obstacles);
            await life.LeaveAsync(cancellation).ConfigureAwait(false);
        }

        if (Step == Cancel) await life.StayAsync(cancellation).ConfigureAwait(false);
        for (var until = Environment.TickCount64 + WatchMs; Step == Watch && life.Facts.IsLeaving && Environment.TickCount64 < until;)
            await Task.Delay(20, cancellation).ConfigureAwait(false);
        var facts = life.Facts;
        return new DrainProgress(facts.IsDeleted, facts.IsLeaving, facts is { IsLeaving: true, State: NodeState.Draining } ? life.Awaited : []);
    }
}

/// <param name="Reasons">What a leaving node waits for, or why another has not begun to leave.</param>
internal sealed record DrainProgress(bool HasLeft, bool IsLeaving, IReadOnlyList<string> Reasons)
{
    public static DrainProgress? Read(JsonElement answer) => answer.Deserialize<DrainProgress>(OtherNodes.Json) is { Reasons: not null } read ? read : null;
}
