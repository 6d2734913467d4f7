namespace Harper.Actors.Jobs;

/// <summary>Runs long work with progress, on this node only. Each job has a row in <c>system.hdb_job</c> (R-JOB-01 to 04).</summary>
public interface IJobs
{
    /// <summary>
    /// Writes the job's row (CREATED), starts the work as soon as a place is free, and returns the job's id. The text that the work returns becomes the job's
    /// message (COMPLETE). An exception becomes its error (ERROR): of an <see cref="Harper.Core.Operations.OperationError"/> the plain message, of others
    /// <c>There was an error running {type} job with id {id} - {message}</c>.
    /// </summary>
    /// <param name="type">The operation's name, for example <c>csv_data_load</c>.</param>
    Task<string> StartAsync(string type, string? user, Func<IJobProgress, CancellationToken, Task<string>> work);

    /// <summary>Resumes a job that began before the node restarted, under the same id.</summary>
    Task<string> ResumeAsync(string id, string type, string? user, Func<IJobProgress, CancellationToken, Task<string>> work) => StartAsync(type, user, work);

    /// <summary>Starts or resumes a job for which something was prepared.</summary>
    /// <param name="id">The id of a job that began before the node restarted; null: a new job.</param>
    /// <param name="dropped">Runs in place of the work if the job is cancelled before that begins.</param>
    internal Task<string> StartAsync(string? id, string type, string? user, Func<IJobProgress, CancellationToken, Task<string>> work, Func<Task> dropped) =>
        id is null ? StartAsync(type, user, work) : ResumeAsync(id, type, user, work);

    /// <summary>Starts the jobs of one token (<see cref="TokenOwners"/>).</summary>
    internal IJobs Of(string? owner) => this;

    /// <summary>Cancels a job for good, and waits a moment for its end. The job's row tells what became of it.</summary>
    internal Task CancelAsync(string id, string by) => Task.CompletedTask;
}

/// <summary>Takes the progress of the work. Reporting is cheap: the text stays in memory and is written to the row at most once a second.</summary>
public interface IJobProgress
{
    string JobId { get; }

    /// <summary>Whether a caller has cancelled the job. The work's token does not tell, because a node that stops cancels it too.</summary>
    bool IsCancelled => false;

    void Report(string message);

    /// <summary>Stores a result beside the message: a JSON object for <c>result</c> in the job's row. The last one counts.</summary>
    void Keep(ReadOnlyMemory<byte> result)
    {
    }
}
