using Akka.Actor;
using Harper.Core.Operations;

namespace Harper.Actors.Jobs;

/// <summary>Starts jobs for callers outside of the actor system.</summary>
internal sealed class JobStarter(ActorSelection jobs, string? tokenOwner = null) : IJobs
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    /// <summary>How long the caller who cancels a job waits for its end.</summary>
    private static readonly TimeSpan Ending = TimeSpan.FromSeconds(5);

    public Task<string> StartAsync(string type, string? user, Func<IJobProgress, CancellationToken, Task<string>> work) => StartAsync(null, type, user, work, null);

    public Task<string> ResumeAsync(string id, string type, string? user, Func<IJobProgress, CancellationToken, Task<string>> work) => StartAsync(id, type, user, work, null);

    Task<string> IJobs.StartAsync(string? id, string type, string? user, Func<IJobProgress, CancellationToken, Task<string>> work, Func<Task> dropped) =>
        StartAsync(id, type, user, work, dropped);

    IJobs IJobs.Of(string? owner) => new JobStarter(jobs, owner);

    async Task IJobs.CancelAsync(string id, string by)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        jobs.Tell(new JobProtocol.Cancel(id, by, ended));
        await ended.Task.WaitAsync(Ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<string> StartAsync(string? id, string type, string? user, Func<IJobProgress, CancellationToken, Task<string>> work, Func<Task>? dropped)
    {
        var started = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        jobs.Tell(new JobProtocol.Start(type, user, work, started) { Id = id, Dropped = dropped, Owner = tokenOwner });
        try
        {
            return await started.Task.WaitAsync(Deadline).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new OperationError(503, $"The job was not taken within {Deadline.TotalSeconds:0} s. search_jobs_by_start_date tells whether it was started later.");
        }
    }
}
