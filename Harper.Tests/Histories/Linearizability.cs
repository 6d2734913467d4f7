using System.Numerics;

namespace Harper.Tests.Histories;

/// <summary>A request as its client saw it.</summary>
/// <param name="End">When the answer came. Infinity: none came that says what happened, so the request may take effect at any later time, or never.</param>
/// <param name="Effect">The state after the request, if it took effect in a given state; null: its answer is impossible in that state.</param>
internal sealed record Call<TState>(double Start, double End, string Text, Func<TState, TState?> Effect)
    where TState : class
{
    public bool IsOpen => double.IsPositiveInfinity(End);

    public override string ToString() => $"{Start,10:0.0} {(IsOpen ? "?" : $"{End:0.0}"),10}  {Text}";
}

/// <summary>
/// Decides whether the calls on one object could each have taken effect at one moment between start and end. It goes through the history by time, and keeps
/// every way in which the calls so far can have happened. A call takes effect only when some answer needs it, which keeps these ways few.
/// </summary>
internal static class Linearizability
{
    private const int MaxWays = 500_000, Shown = 25;

    /// <returns>The first call that no order explains, with those before it; null: the history is linearizable.</returns>
    public static string? Violation<TState>(TState initial, IReadOnlyList<Call<TState>> calls)
        where TState : class
    {
        var ways = new Ways<TState>();
        ways.Add(new(initial, 0, 0));
        var (running, open) = (new List<Call<TState>?>(), new List<Call<TState>?>());
        var events = calls.Select(call => (At: call.Start, Ends: false, Call: call))
            .Concat(calls.Where(call => !call.IsOpen).Select(call => (call.End, true, call)));
        foreach (var (_, ends, call) in events.OrderBy(one => one.Item1).ThenBy(one => one.Item2))
        {
            if (!ends)
            {
                if (call.IsOpen) open.Add(call);
                else if (running.IndexOf(null) is var free and >= 0) running[free] = call;
                else running.Add(call);
                continue;
            }

            var place = running.FindIndex(one => ReferenceEquals(one, call));
            var next = After(ways, BigInteger.One << place, running, open);
            if (!next.All.Any()) return Describe(call, ways, calls);
            (ways, running[place]) = (next, null);
        }

        return null;
    }

    /// <summary>The ways in which the ending call has taken effect, perhaps after others that are under way.</summary>
    private static Ways<TState> After<TState>(Ways<TState> before, BigInteger ending, List<Call<TState>?> running, List<Call<TState>?> open)
        where TState : class
    {
        var (after, seen, left) = (new Ways<TState>(), new Ways<TState>(), new Queue<Way<TState>>(before.All));
        for (var tried = 0; left.TryDequeue(out var way);)
        {
            if (!seen.Add(way)) continue;
            if (++tried > MaxWays) throw new InvalidOperationException("Too many calls overlap to check the history: use more objects, or fewer clients.");
            if (!(way.Done & ending).IsZero)
            {
                after.Add(way with { Done = way.Done - ending });
                continue;
            }

            foreach (var (bit, state) in Steps(way.State, way.Done, running)) left.Enqueue(way with { State = state, Done = way.Done | bit });
            foreach (var (bit, state) in Steps(way.State, way.Used, open)) left.Enqueue(way with { State = state, Used = way.Used | bit });
        }

        return after;
    }

    private static IEnumerable<(BigInteger Bit, TState State)> Steps<TState>(TState state, BigInteger taken, List<Call<TState>?> calls)
        where TState : class
    {
        for (var place = 0; place < calls.Count; place++)
            if ((taken >> place).IsEven && calls[place]?.Effect(state) is { } next) yield return (BigInteger.One << place, next);
    }

    private static string Describe<TState>(Call<TState> call, Ways<TState> ways, IReadOnlyList<Call<TState>> calls)
        where TState : class
    {
        var earlier = calls.Where(other => other.Start <= call.End).OrderBy(other => other.Start).ToList();
        var shown = earlier.Where((other, place) => other.IsOpen || other.End >= call.Start || place >= earlier.Count - Shown).TakeLast(4 * Shown);
        return $"No order explains\n{call}\nwhile the state was {string.Join(" or ", ways.All.Select(way => $"'{way.State}'").Distinct())}, after\n"
            + string.Join('\n', shown);
    }

    /// <param name="Done">The running calls that have taken effect, as bits.</param>
    /// <param name="Used">The open calls that have.</param>
    private sealed record Way<TState>(TState State, BigInteger Done, BigInteger Used);

    /// <summary>
    /// An open call need never take effect. So of two ways that differ only in the open calls that they used, the one that used fewer is enough.
    /// </summary>
    private sealed class Ways<TState>
    {
        private readonly Dictionary<(TState State, BigInteger Done), List<BigInteger>> _used = [];

        public IEnumerable<Way<TState>> All => _used.SelectMany(one => one.Value, (one, used) => new Way<TState>(one.Key.State, one.Key.Done, used));

        public bool Add(Way<TState> way)
        {
            if (!_used.TryGetValue((way.State, way.Done), out var known)) _used[(way.State, way.Done)] = known = [];
            if (known.Exists(used => (used & way.Used) == used)) return false;
            known.RemoveAll(used => (used & way.Used) == way.Used);
            known.Add(way.Used);
            return true;
        }
    }
}
