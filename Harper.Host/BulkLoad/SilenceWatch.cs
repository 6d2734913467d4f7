using System.Globalization;

namespace Harper.Host.BulkLoad;

/// <summary>
/// The deadlines of one transfer, which the SDK of AWS does not have. A connection on which nothing moves is broken off, so that the SDK tries again. The
/// transfer ends when that has happened twice without progress, or when its whole time is over.
/// </summary>
internal sealed class SilenceWatch : IDisposable
{
    private const int MaxSilences = 2;

    private readonly TimeSpan _silence, _longest;
    private readonly CancellationTokenSource _over;
    private int _silences;

    public SilenceWatch(TimeSpan silence, TimeSpan longest, CancellationToken cancellation)
    {
        (_silence, _longest, _over) = (silence, longest, CancellationTokenSource.CreateLinkedTokenSource(cancellation));
        _over.CancelAfter(longest);
        Token = _over.Token;
    }

    public CancellationToken Token { get; }

    /// <summary>Why the token was cancelled, unless the job did it.</summary>
    public string Problem => Volatile.Read(ref _silences) >= MaxSilences
        ? $"{Silent}, and again on a new connection: check the server and the network, and call again"
        : string.Create(CultureInfo.InvariantCulture, $"the transfer did not end within {_longest.TotalHours:0.#} hours: transfer less at once");

    private string Silent => string.Create(CultureInfo.InvariantCulture, $"the server said nothing for {_silence.TotalSeconds:0.#} s");

    public void Progress() => Volatile.Write(ref _silences, 0);

    public async ValueTask<Stream> ConnectAsync(Func<CancellationToken, ValueTask<Stream>> connect, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation, Token);
        deadline.CancelAfter(_silence);
        try
        {
            return new WatchedConnection(await connect(deadline.Token).ConfigureAwait(false), _silence, FallSilent);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested && !Token.IsCancellationRequested)
        {
            throw new IOException(FallSilent());
        }
    }

    public void Dispose() => _over.Dispose();

    private string FallSilent()
    {
        try
        {
            if (Interlocked.Increment(ref _silences) >= MaxSilences) _over.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The connection outlived its transfer.
        }
        return Silent;
    }
}
