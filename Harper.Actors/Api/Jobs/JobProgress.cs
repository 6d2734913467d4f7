namespace Harper.Actors.Jobs;

/// <summary>Holds the last message of the work until the job's actor writes it to the row.</summary>
internal sealed class JobProgress(string jobId) : IJobProgress
{
    private string? _message;
    private volatile bool _isCancelled;

    public string JobId { get; } = jobId;

    public bool IsCancelled { get => _isCancelled; set => _isCancelled = value; }

    public string? Message => Volatile.Read(ref _message);

    /// <summary>Read only after the work has ended.</summary>
    public ReadOnlyMemory<byte> Result { get; private set; }

    public void Report(string message) => Volatile.Write(ref _message, message);

    public void Keep(ReadOnlyMemory<byte> result) => Result = result;
}
