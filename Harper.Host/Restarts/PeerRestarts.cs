using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Cluster;
using Harper.Actors.Jobs;
using Harper.Core.Components;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Host.Components.Parts;

namespace Harper.Host.Restarts;

/// <summary>The answer of <c>restart_status</c>.</summary>
/// <param name="Life">See <see cref="OwnRestart.Life"/>.</param>
/// <param name="Rolling">The node leads a rolling restart, or is about to.</param>
/// <param name="WaitingFor">Why no other node should go down now; null: the node is in step with all its peers.</param>
internal sealed record RestartStatus(string Life, bool Rolling, string? WaitingFor)
{
    /// <summary>True: the node has only claimed the lead so far. Older nodes never say so, and count as leading.</summary>
    public bool? Claiming { get; init; }
}

/// <summary>Restarts another node, and waits for nodes.</summary>
/// <param name="patience">How long a node may take to come back, and again to catch up.</param>
internal sealed class PeerRestarts(OtherNodes others, TimeSpan patience, TimeProvider time)
{
    private static readonly TimeSpan CallDeadline = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250);

    public TimeSpan LongestRestart => patience + (4 * CallDeadline);

    private static object RequestOf(RestartKind kind) =>
        kind == RestartKind.Process ? new { operation = "restart", replicated = false } : new { operation = "restart_service", service = "http", replicated = false };

    public async Task<RestartStatus> StatusAsync(NodeName peer, CancellationToken cancellation) =>
        (await others.CallAsync(peer, new { operation = "restart_status" }, CallDeadline, cancellation).ConfigureAwait(false)).Deserialize<RestartStatus>(OtherNodes.Json)!;

    /// <summary>Asks all peers what they do about rolling restarts. An original cannot say, and counts as idle while it is connected.</summary>
    public Task<RollStance[]> AskStancesAsync(CancellationToken cancellation) => Task.WhenAll(others.All.Select(async peer =>
    {
        try
        {
            if (others.IsOriginal(peer)) return new RollStance(peer, RollRole.Idle, others.ConnectionWith(peer) is null ? "it is not connected" : null);
            var status = await StatusAsync(peer, cancellation).ConfigureAwait(false);
            return new RollStance(peer, !status.Rolling ? RollRole.Idle : status.Claiming == true ? RollRole.Claiming : RollRole.Leading);
        }
        catch (PeerCallException failure)
        {
            return new RollStance(peer, RollRole.Idle, failure.Message);
        }
    }));

    /// <summary>Completes when the peer has restarted and answers again.</summary>
    public async Task RestartAsync(NodeName peer, RestartKind kind, CancellationToken cancellation)
    {
        var before = await LifeAsync(peer, cancellation).ConfigureAwait(false);
        string? job = null;
        try
        {
            job = (await others.CallAsync(peer, RequestOf(kind), CallDeadline, cancellation).ConfigureAwait(false)).Member("job_id").Text();
        }
        catch (PeerCallException failure) when (!failure.Answered && kind == RestartKind.Process)
        {
            // The peer may have stopped before its answer left.
        }
        await UntilAsync("it has not come back", async () => kind == RestartKind.Components
            ? await WhyNotEndedAsync(peer, job, cancellation).ConfigureAwait(false)
            : await LifeAsync(peer, cancellation).ConfigureAwait(false) == before ? "it has not stopped" : null, cancellation).ConfigureAwait(false);
    }

    /// <summary>Restarts all peers at once, and returns the list <c>replicated</c>. A peer whose components do not load has failed.</summary>
    public async Task<JsonObject[]> RestartAllAsync(RestartKind kind, CancellationToken cancellation)
    {
        var answers = await others.CallAllAsync(RequestOf(kind), CallDeadline, cancellation).ConfigureAwait(false);
        if (kind == RestartKind.Process) return answers;
        await Task.WhenAll(answers.Where(answer => answer["job_id"] is not null).Select(async answer =>
        {
            try
            {
                var (peer, job) = (new NodeName($"{answer["node"]}"), $"{answer["job_id"]}");
                await UntilAsync("it has not come back", () => WhyNotEndedAsync(peer, job, cancellation), cancellation).ConfigureAwait(false);
            }
            catch (OperationError failure)
            {
                (answer["status"], answer["reason"]) = ("failed", failure.Message);
            }
        })).ConfigureAwait(false);
        return answers;
    }

    /// <summary>Completes when each node of this system has been in step with all its peers. Only the sender knows what a receiver still lacks.</summary>
    public async Task SettleAsync(CancellationToken cancellation)
    {
        const string problem = "the nodes have not caught up";
        await UntilAsync(problem, () => Task.FromResult(others.WhyNotInStep()), cancellation).ConfigureAwait(false);
        foreach (var peer in others.All.Where(peer => !others.IsOriginal(peer)))
            await UntilAsync($"{problem} with {peer}", async () => (await StatusAsync(peer, cancellation).ConfigureAwait(false)).WaitingFor, cancellation).ConfigureAwait(false);
    }

    /// <param name="whyNot">Null when the wait is over.</param>
    /// <exception cref="OperationError">504, with the last reason.</exception>
    public async Task UntilAsync(string problem, Func<Task<string?>> whyNot, CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            string? reason;
            try
            {
                reason = await whyNot().ConfigureAwait(false);
            }
            catch (PeerCallException failure)
            {
                reason = failure.Message;
            }
            if (reason is null) return;
            if (time.GetElapsedTime(began) > patience) throw new OperationError(504, $"{problem} within {patience.TotalSeconds:0} s: {reason}");
            await PauseAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Pauses differ by chance, so that two nodes that gave way to each other do not meet again.</summary>
    public Task PauseAsync(CancellationToken cancellation) => Task.Delay(LookEvery * (0.5 + Random.Shared.NextDouble()), time, cancellation);

    /// <summary>An original names no life, but none of its connections outlasts one.</summary>
    private async Task<string> LifeAsync(NodeName peer, CancellationToken cancellation) => others.IsOriginal(peer)
        ? others.ConnectionWith(peer)?.ToString() ?? throw new PeerCallException("it is not connected")
        : (await StatusAsync(peer, cancellation).ConfigureAwait(false)).Life;

    private async Task<string?> WhyNotEndedAsync(NodeName peer, string? id, CancellationToken cancellation)
    {
        var answer = await others.CallAsync(peer, new { operation = "get_job", id }, CallDeadline, cancellation).ConfigureAwait(false);
        var job = answer.Member("results") is { ValueKind: JsonValueKind.Array } found ? found.EnumerateArray().FirstOrDefault() : default;
        return job.Member("status").Text() switch
        {
            JobStatus.Complete => null,
            JobStatus.Error => throw OperationError.Bad(job.Member("message").ToString()),
            _ => $"its job {id} has not ended",
        };
    }
}
