using Akka.Actor;
using Akka.Event;

namespace Harper.Actors.Jobs;

/// <summary>Messages between jobs and JobsActor.</summary>
internal static class JobProtocol
{
    /// <summary>To JobsActor: start a job. <c>Started</c> gets the job's id once its row is durable.</summary>
    public sealed record Start(
        string Type, string? User, Func<IJobProgress, CancellationToken, Task<string>> Work, TaskCompletionSource<string> Started) : INoSerializationVerificationNeeded
    {
        /// <summary>The id of a job that began before the node restarted; null: a new job.</summary>
        public string? Id { get; init; }

        /// <summary>Runs in place of the work if the job is cancelled before that begins.</summary>
        public Func<Task>? Dropped { get; init; }

        /// <inheritdoc cref="JobRow.Owner"/>
        public string? Owner { get; init; }
    }

    /// <summary>To JobsActor, which passes it on to the job: end for good. <c>Ended</c> completes when no such job runs or waits.</summary>
    public sealed record Cancel(string Id, string By, TaskCompletionSource Ended) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>From a job to JobsActor: the job's row is durable, and it waits for a place to run.</summary>
    public sealed record Waiting;

    /// <summary>From a job to JobsActor: its work has ended. Sent before its last row is written, so that a reader of that row finds the place free.</summary>
    public sealed record Done : IDeadLetterSuppression;

    /// <summary>To a job: begin the work.</summary>
    public sealed record Run : IDeadLetterSuppression
    {
        public static readonly Run Instance = new();
    }
}
