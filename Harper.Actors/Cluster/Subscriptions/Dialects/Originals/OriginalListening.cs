using Harper.Actors.Transport;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Actors.Subscriptions;

/// <summary>
/// Finds out whether an original takes what is sent to it on this connection. An original that has just started, or has just made the database, asks for
/// changes before it has opened the database. It throws away what arrives until then ("h.send is not a function" in its log) but confirms what arrives later,
/// so the first changes would be missing for good. Therefore it first gets only positions that it has passed already, until it confirms one.
/// </summary>
/// <remarks>
/// One per connection: an original that has listened once goes on listening. The stream of a subscription waits here; the connection's actor reports what the
/// original confirms.
/// </remarks>
internal sealed class OriginalListening
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource _heard = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Called when the original has confirmed something.</summary>
    public void Heard() => _heard.TrySetResult();

    /// <summary>Sends positions until the original confirms one, then returns.</summary>
    /// <param name="position">A position of this node's log that the original has passed already.</param>
    /// <exception cref="TimeoutException">The original confirmed nothing within <paramref name="deadline"/>: it has to ask again.</exception>
    public async ValueTask ReachAsync(IPeerSocket socket, double position, TimeSpan deadline, CancellationToken cancellation)
    {
        if (_heard.Task.IsCompletedSuccessfully) return;
        var until = Environment.TickCount64 + (long)deadline.TotalMilliseconds;
        for (var pause = FirstPause; ; pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
        {
            await socket.SendAsync(OutgoingChanges.PositionOnly(Math.Max(1, position)), cancellation).ConfigureAwait(false);
            await _heard.Task.WaitAsync(pause, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            if (_heard.Task.IsCompletedSuccessfully) return;
            if (Environment.TickCount64 > until) throw new TimeoutException($"nothing was confirmed for {deadline.TotalSeconds:0} s: it has not opened the database");
        }
    }
}
