using System.Diagnostics;
using Harper.Actors.Cluster;
using Harper.Actors.Peers;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Time;

namespace Harper.Actors.Agreement;

/// <summary>The time of most members, by which the leader decides (<see cref="ClockVote"/>). They are asked again when this node's clock jumps.</summary>
internal sealed class ClusterTime(OtherNodes others, IClock clock)
{
    private static readonly byte[] Question = """{"operation":"node_time"}"""u8.ToArray();

    /// <summary>The second one applies while no majority has confirmed this node's clock.</summary>
    private static readonly TimeSpan Again = TimeSpan.FromMinutes(5), AgainInDoubt = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);

    private volatile Reading? _reading;

    public async ValueTask<double> NowAsync()
    {
        var now = clock.NowMs;
        if (_reading is { } known && Stopwatch.GetElapsedTime(known.Ticks) is var age && age < (known.IsConfirmed ? Again : AgainInDoubt)
            && ClockVote.IsSmall(now - known.At - age.TotalMilliseconds))
            return now + known.CorrectionMs;
        var reading = _reading = await ReadAsync().ConfigureAwait(false);
        return reading.At + Stopwatch.GetElapsedTime(reading.Ticks).TotalMilliseconds + reading.CorrectionMs;
    }

    private async Task<Reading> ReadAsync()
    {
        var (at, ticks) = (clock.NowMs, Stopwatch.GetTimestamp());
        List<Task<double?>> asked = [.. others.All.Where(peer => !others.IsOriginal(peer)).Select(peer => AheadAsync(peer, at, ticks))];
        List<double> heard = [];
        await foreach (var answer in Task.WhenEach(asked).ConfigureAwait(false))
        {
            if (await answer.ConfigureAwait(false) is { } ahead) heard.Add(ahead);
            if (ClockVote.Confirms(heard, asked.Count + 1)) return new Reading(at, ticks, 0, IsConfirmed: true);
        }

        return new Reading(at, ticks, ClockVote.Correction(heard), IsConfirmed: false);
    }

    /// <summary>Null: the peer does not answer in time.</summary>
    private async Task<double?> AheadAsync(NodeName peer, double at, long ticks)
    {
        try
        {
            var answer = await others.CallAsync(peer, Question, Deadline, default).ConfigureAwait(false);
            var theirs = answer.GetProperty("time").GetProperty("current").GetDouble();
            return new ClockReading(at, at + Stopwatch.GetElapsedTime(ticks).TotalMilliseconds, theirs).AheadMs;
        }
        catch (PeerCallException)
        {
            return null;
        }
    }

    /// <param name="At">This node's clock when the timer stood at <paramref name="Ticks"/>.</param>
    private sealed record Reading(double At, long Ticks, double CorrectionMs, bool IsConfirmed);
}
