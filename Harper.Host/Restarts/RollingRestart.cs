using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Jobs;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Host.Security;

namespace Harper.Host.Restarts;

/// <summary>
/// Restarts nodes one at a time, as a job (R-MGT-02). Two rolls never overlap: a node first says that it leads one, then asks all others, and gives way if one
/// of them says so too or does not answer. So no lock exists that a crash could leave behind. The leader comes last, and ends its job after its own start.
/// </summary>
/// <param name="noteFile">Carries the job over the restart of this node.</param>
internal sealed class RollingRestart(OwnRestart own, PeerRestarts peers, OtherNodes others, IJobs jobs, string noteFile)
{
    private const string JobType = "restart_service";
    private const int Attempts = 3;

    private volatile bool _leads;

    public bool Leads => _leads;

    /// <summary>Begins a roll over all nodes, and returns the id of its job.</summary>
    /// <exception cref="OperationError">409: another roll runs, or a node is down already.</exception>
    public async Task<string> StartAsync(RestartKind kind, string? user, CancellationToken cancellation)
    {
        for (var attempt = 1; await WhyNotLeadAsync(cancellation).ConfigureAwait(false) is { } reason; attempt++)
        {
            if (attempt == Attempts) throw new OperationError(409, $"No node was restarted: {reason}") { RetryAfterSeconds = 5 };
            await peers.PauseAsync(cancellation).ConfigureAwait(false);
        }
        return await BeginAsync(() => jobs.StartAsync(
            null, JobType, user, (progress, stopping) => RollAsync([.. others.All, others.Self], kind, user, progress, stopping), GiveUpLead)).ConfigureAwait(false);
    }

    /// <summary>Begins a job that reloads the components of some nodes, once no other roll runs.</summary>
    public Task<string> QueueAsync(IReadOnlyList<NodeName> nodes, string? user) => jobs.StartAsync(JobType, user, async (progress, stopping) =>
    {
        if (nodes.Count == 0) return "No node needed a restart";
        await peers.UntilAsync("The rolling restart could not begin", () => WhyNotLeadAsync(stopping), stopping).ConfigureAwait(false);
        return await RollAsync(nodes, RestartKind.Components, user, progress, stopping).ConfigureAwait(false);
    });

    /// <summary>Begins a job that restarts this node alone.</summary>
    public Task<string> StartAloneAsync(RestartKind kind, string? user) => jobs.StartAsync(JobType, user, async (progress, stopping) =>
    {
        await RestartSelfAsync(kind, new Note(progress.JobId, user, [], IsRoll: false), stopping).ConfigureAwait(false);
        return Done([others.Self.Value]);
    });

    /// <summary>Called before the node answers anybody, so that no other roll begins before this one has ended.</summary>
    public async Task ResumeAsync()
    {
        if (!File.Exists(noteFile)) return;
        var text = await File.ReadAllBytesAsync(noteFile).ConfigureAwait(false);
        File.Delete(noteFile);
        var note = JsonSerializer.Deserialize<Note>(text)!;
        _leads = note.IsRoll;
        await BeginAsync(() => jobs.StartAsync(note.Job, JobType, note.User, async (progress, stopping) =>
        {
            try
            {
                if (note.IsRoll) await StepAsync(others.Self, note.Done, progress, () => peers.SettleAsync(stopping)).ConfigureAwait(false);
                return Done([.. note.Done, others.Self.Value]);
            }
            finally
            {
                if (note.IsRoll) _leads = false;
            }
        }, () => note.IsRoll ? GiveUpLead() : Task.CompletedTask)).ConfigureAwait(false);
    }

    private Task GiveUpLead()
    {
        _leads = false;
        return Task.CompletedTask;
    }

    private static string Done(List<string> nodes) => $"Restarted: {(nodes.Count == 0 ? "none" : string.Join(", ", nodes))}";

    private static async Task StepAsync(NodeName node, List<string> done, IJobProgress progress, Func<Task> step)
    {
        progress.Report($"Restarting {node}. {Done(done)}");
        try
        {
            await step().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationError or PeerCallException)
        {
            throw new OperationError(502, $"The rolling restart stopped at {node}: {failure.Message}. {Done(done)}");
        }
    }

    private async Task<string> BeginAsync(Func<Task<string>> job)
    {
        try
        {
            return await job().ConfigureAwait(false);
        }
        catch
        {
            _leads = false;
            throw;
        }
    }

    /// <summary>Null: this node leads from now on.</summary>
    private async Task<string?> WhyNotLeadAsync(CancellationToken cancellation)
    {
        await others.Ready.WaitAsync(cancellation).ConfigureAwait(false);
        if (Interlocked.Exchange(ref _leads, true)) return $"{others.Self} leads a rolling restart already";
        var mayLead = false;
        try
        {
            var objections = (await Task.WhenAll(others.All.Select(ObjectionAsync)).ConfigureAwait(false)).OfType<string>().ToList();
            mayLead = objections.Count == 0;
            return mayLead ? null : string.Join("; ", objections);
        }
        finally
        {
            _leads = mayLead;
        }

        async Task<string?> ObjectionAsync(NodeName peer)
        {
            try
            {
                if (others.IsOriginal(peer)) return others.ConnectionWith(peer) is null ? throw new PeerCallException("it is not connected") : null;
                return (await peers.StatusAsync(peer, cancellation).ConfigureAwait(false)).Rolling ? $"{peer} leads a rolling restart already" : null;
            }
            catch (PeerCallException failure)
            {
                return $"{peer} cannot take part ({failure.Message}): bring it back or remove it, or restart each node by itself";
            }
        }
    }

    private async Task<string> RollAsync(IReadOnlyList<NodeName> nodes, RestartKind kind, string? user, IJobProgress progress, CancellationToken stopping)
    {
        var done = new List<string>();
        try
        {
            progress.Report("Waiting until all nodes are in step");
            await peers.SettleAsync(stopping).ConfigureAwait(false);
            foreach (var node in nodes)
            {
                stopping.ThrowIfCancellationRequested();
                await StepAsync(node, done, progress, async () =>
                {
                    await (node == others.Self ? RestartSelfAsync(kind, new Note(progress.JobId, user, done, IsRoll: true), stopping) : peers.RestartAsync(node, kind, stopping))
                        .ConfigureAwait(false);
                    await peers.SettleAsync(stopping).ConfigureAwait(false);
                }).ConfigureAwait(false);
                done.Add(node.Value);
            }
            return Done(done);
        }
        finally
        {
            // A node that is stopping still leads: its next start goes on with the roll.
            _leads = own.Asked.IsCompleted;
        }
    }

    private async Task RestartSelfAsync(RestartKind kind, Note note, CancellationToken stopping)
    {
        if (kind == RestartKind.Process)
        {
            own.CheckConfiguration();
            PrivateFiles.Write(noteFile, JsonSerializer.Serialize(note));
        }
        await own.RunAsync(kind, stopping).ConfigureAwait(false);
        if (kind == RestartKind.Process) await peers.UntilAsync("it has not stopped", () => Task.FromResult<string?>("see its log"), stopping).ConfigureAwait(false);
    }

    private sealed record Note(string Job, string? User, List<string> Done, bool IsRoll);
}
