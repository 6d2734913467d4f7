using System.Diagnostics;

namespace Harper.Client;

/// <summary>Paces the connections of one stream of events, and gives up when none of them has got any further for too long.</summary>
/// <param name="what">The stream, as the subject of a sentence.</param>
internal sealed class Reconnecting(string what, TimeSpan patience)
{
    private const int FirstPauseMs = 50, LongestPauseMs = 2000;

    /// <summary>Runs from the loss of a connection until a node names a place again.</summary>
    private readonly Stopwatch _cut = new();

    private HarperException? _failure;
    private bool _isEchoed;

    /// <summary>False: the connection has ended, and another may do better.</summary>
    /// <param name="mayFail">False: every failure is thrown.</param>
    public async ValueTask<bool> TryMoveAsync(IAsyncEnumerator<RawEvent> events, bool mayFail)
    {
        try
        {
            if (!await events.MoveNextAsync().ConfigureAwait(false)) return false;
        }
        catch (HarperException failure) when (failure.IsTransient && mayFail)
        {
            _failure = failure;
            return false;
        }

        // A node first gives the reader's place back, which does not show that it can go on from there.
        if (events.Current.Place is null) return true;
        (_isEchoed, _failure) = (_cut.IsRunning && !_isEchoed && events.Current.Json.IsEmpty, null);
        if (!_isEchoed) _cut.Reset();
        return true;
    }

    public Task PauseAsync(CancellationToken cancellation)
    {
        // A quiet stream that was only cut again has been sound.
        if (_isEchoed && _failure is not { IsEvent: true }) _cut.Reset();
        _isEchoed = false;
        _cut.Start();
        if (_cut.Elapsed <= patience) return Task.Delay((int)Math.Clamp(_cut.ElapsedMilliseconds, FirstPauseMs, LongestPauseMs), cancellation);
        var reason = _failure?.Message ?? "The node ended it";
        throw new HarperException(HarperException.NoAnswer, $"{what} could not go on for {_cut.Elapsed.TotalSeconds:0} s. {reason}", _failure);
    }
}
