namespace Harper.Actors.Jobs;

/// <summary>The states of a job, as texts of its row.</summary>
public static class JobStatus
{
    public const string Created = "CREATED";
    public const string InProgress = "IN_PROGRESS";
    public const string Complete = "COMPLETE";
    public const string Error = "ERROR";
}

/// <summary>A row of <c>system.hdb_job</c>. Times are milliseconds since 1970; null: not reached yet.</summary>
public sealed record JobRow(
    string Id, string Type, string? User, string Status, double CreatedTime, double? StartTime = null, double? EndTime = null, string? Message = null)
{
    /// <summary>The job's result as a JSON object; empty: none.</summary>
    public ReadOnlyMemory<byte> Result { get; init; }

    /// <summary>The user who cancelled the job; null: nobody did.</summary>
    internal string? CancelledBy { get; init; }

    /// <inheritdoc cref="TokenOwners.Of"/>
    internal string? Owner { get; init; }

    /// <summary>The row of a job that ends before its work does.</summary>
    /// <param name="message">Why, unless the job was cancelled.</param>
    internal JobRow CutOff(double now, string message) =>
        this with { Status = JobStatus.Error, EndTime = now, Message = CancelledBy is null ? message : Cancellation };

    internal string Cancellation => $"The job was cancelled by {CancelledBy}";
}
