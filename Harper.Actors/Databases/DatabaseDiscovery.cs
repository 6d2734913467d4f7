namespace Harper.Actors.Databases;

/// <summary>Knows whether a joining node has yet to learn which databases its cluster has. Safe for any thread.</summary>
internal sealed class DatabaseDiscovery
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5), PollInterval = TimeSpan.FromMilliseconds(50);

    private int _creating;

    public Func<bool> AwaitsAnnouncements { get; set; } = static () => false;

    public bool IsPending => AwaitsAnnouncements() || Volatile.Read(ref _creating) > 0;

    /// <summary>Waits for as long as a join over a working link takes. The discovery may still be pending afterwards.</summary>
    public async Task WaitAsync(CancellationToken cancellation)
    {
        for (var waited = TimeSpan.Zero; IsPending && waited < MaxWait; waited += PollInterval)
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
    }

    /// <summary>Keeps a pending discovery from ending before an announced database is created.</summary>
    public async Task IncludeAsync(Task creation)
    {
        var count = AwaitsAnnouncements() ? 1 : 0;
        Interlocked.Add(ref _creating, count);
        try
        {
            await creation.ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Add(ref _creating, -count);
        }
    }
}
