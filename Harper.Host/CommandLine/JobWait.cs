using System.Diagnostics;
using System.Text.Json;
using Harper.Actors.Jobs;
using Harper.Host.Components.Parts;

namespace Harper.Host.CommandLine;

/// <summary>Lets a command that started a job end as the job does. What it says goes to standard error, so that the output stays one document.</summary>
internal static class JobWait
{
    private const int FirstPauseMilliseconds = 20, LongestPauseMilliseconds = 500;

    /// <summary>How long the node may give no answer, since a job may restart it or go on after its restart.</summary>
    private static readonly TimeSpan Absence = TimeSpan.FromMinutes(2);

    /// <summary>Takes <c>wait=false</c>, which is for the command itself, out of the call. False: the command ends when the job has started.</summary>
    public static bool Take(Dictionary<string, JsonElement> body) => !body.Remove("wait", out var wait) || wait.ToString() is not ("False" or "0");

    /// <summary>Returns at once if the answer names no job.</summary>
    /// <exception cref="CommandFailure">The job failed, or its end cannot be learnt.</exception>
    public static async Task UntilEndAsync(NodeClient node, JsonElement answer, TextWriter errors, CancellationToken cancellation)
    {
        if ((answer.Member("job_id").Text() ?? answer.Member("restartJobId").Text()) is not { } id) return;
        using var progress = ProgressLine.OnStandardError();
        var job = await FollowAsync(node, id, message => progress.Show(message[..Math.Min(message.Length, 60)]), cancellation).ConfigureAwait(false);
        progress.Clear();
        await errors.WriteLineAsync(Printable(job.Member("message").Text()), CancellationToken.None).ConfigureAwait(false);
    }

    /// <param name="show">Is told the job's message while it runs.</param>
    /// <returns>The row of the job that is complete.</returns>
    /// <exception cref="CommandFailure">The job failed, or its end cannot be learnt.</exception>
    public static async Task<JsonElement> FollowAsync(NodeClient node, string id, Action<string> show, CancellationToken cancellation)
    {
        for (var pause = FirstPauseMilliseconds; ; pause = Math.Min(2 * pause, LongestPauseMilliseconds))
        {
            var job = await AskAsync(node, id, cancellation).ConfigureAwait(false);
            var (status, message) = (job.Member("status").Text(), Printable(job.Member("message").Text()));
            if (status == JobStatus.Error) throw new CommandFailure($"job {id} failed: {message}");
            if (status == JobStatus.Complete) return job;
            show(message);
            await Task.Delay(pause, cancellation).ConfigureAwait(false);
        }
    }

    private static async Task<JsonElement> AskAsync(NodeClient node, string id, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            deadline.CancelAfter(Absence);
            JsonElement jobs;
            try
            {
                jobs = await node.RunAsync(new { operation = "get_job", id }, deadline.Token).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is CommandFailure or OperationCanceledException && !cancellation.IsCancellationRequested)
            {
                if (failure is CommandFailure { Status: < 500 } || Stopwatch.GetElapsedTime(began) >= Absence) throw Unknown(id, failure.Message);
                await Task.Delay(LongestPauseMilliseconds, cancellation).ConfigureAwait(false);
                continue;
            }
            return jobs.ValueKind == JsonValueKind.Array && jobs.GetArrayLength() == 1 ? jobs[0] : throw Unknown(id, "the node that answers does not know it");
        }
    }

    private static CommandFailure Unknown(string id, string reason) =>
        new($"job {id} was started, but its result is unknown: {reason.TrimEnd('.')}. With wait=false the command does not ask");

    /// <summary>A job's message quotes lines of its file, which must not steer the terminal.</summary>
    private static string Printable(string? message) => string.Concat((message ?? "").Select(letter => char.IsControl(letter) ? ' ' : letter));
}
