using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Time;

namespace Harper.Actors.Agreement;

/// <summary>The time of most members, by which the leader decides (<see cref="ClockVote"/>). They are asked again when this node's clock jumps.</summary>
internal sealed class ClusterTime(AgreementParts parts)
{
    private static readonly byte[] Question = """{"operation":"node_time"}"""u8.ToArray();

    /// <summary>The second one applies while no majority has confirmed this node's clock.</summary>
    private static readonly TimeSpan Again = TimeSpan.FromMinutes(5), AgainInDoubt = TimeSpan.FromSeconds(15);

    /// <summary>The second one is the wait for further answers once a majority has answered.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5), ForTheRest = TimeSpan.FromMilliseconds(500);

    private volatile Reading? _reading;

    /// <summary>False if the members must be asked first, by <see cref="NowAsync"/>.</summary>
    public bool TryRead(out double now)
    {
        var (own, known) = (parts.Clock.NowMs, _reading);
        now = own + (known?.CorrectionMs ?? 0);
        return known is not null && !known.HasJumped(own) && known.Age < (known.IsConfirmed ? Again : AgainInDoubt);
    }

    /// <exception cref="OperationError">503: the clock has jumped, and no member says whether it is right now.</exception>
    public async ValueTask<double> NowAsync()
    {
        if (TryRead(out var now)) return now;
        var known = _reading;
        var hasJumped = known?.HasJumped(parts.Clock.NowMs) == true;
        var reading = await ReadAsync().ConfigureAwait(false);
        if (reading.IsUnheard && known is { IsUnheard: false })
        {
            if (hasJumped)
                throw new OperationError(503, $"Nothing was written, because the clock of {parts.Others.Self} has jumped and no member tells it the time")
                    .Unwritten();
            reading = reading with { CorrectionMs = known.CorrectionMs, IsUnheard = false };
        }

        _reading = reading;
        return reading.At + reading.Age.TotalMilliseconds + reading.CorrectionMs;
    }

    /// <summary>The time, if a majority has told it; otherwise null.</summary>
    public async Task<double?> OfMajorityAsync()
    {
        if (!parts.Others.Ready.IsCompleted) return null;
        try
        {
            var now = await NowAsync().ConfigureAwait(false);
            return _reading is { HasMajority: true } ? now : null;
        }
        catch (OperationError)
        {
            return null;
        }
    }

    private async Task<Reading> ReadAsync()
    {
        var (at, ticks) = (parts.Clock.NowMs, parts.Time.GetTimestamp());

        // A voter asks only the other voters, since attached nodes may be many, and away for long.
        List<Task<double?>> open = [.. (parts.Voters() ?? parts.Others.Deciding).Select(peer => AheadAsync(peer, at, ticks))];
        var (nodes, heard) = (open.Count + 1, new List<double>());
        while (open.Count > 0 && !ClockVote.Confirms(heard, nodes))
        {
            var next = Task.WhenAny(open);
            if (2 * (heard.Count + 1) > nodes)
                await ((Task)next).WaitAsync(ForTheRest, parts.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (2 * (heard.Count + 1) > nodes && !next.IsCompleted) break;
            var answer = await next.ConfigureAwait(false);
            open.Remove(answer);
            if (await answer.ConfigureAwait(false) is { } ahead) heard.Add(ahead);
        }

        var isConfirmed = ClockVote.Confirms(heard, nodes);
        return new Reading(parts.Time, at, ticks, isConfirmed ? 0 : ClockVote.Correction(heard), isConfirmed, IsUnheard: nodes > 1 && heard.Count == 0)
        {
            HasMajority = 2 * (heard.Count + 1) > nodes,
        };
    }

    /// <summary>Null: the peer does not answer in time.</summary>
    private async Task<double?> AheadAsync(NodeName peer, double at, long ticks)
    {
        var (answer, failure) = await parts.Others.TryCallAsync(peer, Question, Deadline, default).ConfigureAwait(false);
        if (failure is not null) return null;
        var theirs = answer.GetProperty("time").GetProperty("current").GetDouble();
        return new ClockReading(at, at + parts.Time.GetElapsedTime(ticks).TotalMilliseconds, theirs).AheadMs;
    }

    /// <param name="At">This node's clock when the timer stood at <paramref name="Ticks"/>.</param>
    private sealed record Reading(TimeProvider Time, double At, long Ticks, double CorrectionMs, bool IsConfirmed, bool IsUnheard)
    {
        public bool HasMajority { get; init; }

        public TimeSpan Age => Time.GetElapsedTime(Ticks);

        public bool HasJumped(double now) => !ClockVote.IsSmall(now - At - Age.TotalMilliseconds);
    }
}
