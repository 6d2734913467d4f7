using Harper.Actors.Operations;

namespace Harper.Actors.Data;

/// <summary>A query as it is listed.</summary>
/// <param name="Text">The statement without its parameters, or the search without its values.</param>
internal sealed record ListedQuery(string Id, Caller Caller, string Kind, string Text, DateTimeOffset Began)
{
    /// <summary>A caller learns only of the queries that it has made itself, under the rights that it still has.</summary>
    public bool IsShownTo(Caller other) =>
        other.SuperUser || (Caller is { User: not null, Acting: false, SuperUser: false } && Caller.User == other.User && Caller.Role.IsSameAs(other.Role)
            && Caller.Claims?.GetRawText() == other.Claims?.GetRawText());
}

/// <param name="Plan">A line for each step.</param>
internal sealed record SlowQuery(ListedQuery Query, TimeSpan Duration, string[] Plan, bool WasCancelled);

/// <summary>Knows the queries of a node that have been running for a while, and keeps the last slow ones. A quick query never comes here.</summary>
/// <param name="slowAfter">A query that takes so long is kept.</param>
internal sealed class QueryWatch(TimeSpan slowAfter)
{
    private const int MaxSlow = 200;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, WatchedQuery> _running = [];
    private readonly List<SlowQuery> _slow = [];

    public TimeSpan SlowAfter => slowAfter;

    public void Add(WatchedQuery query)
    {
        lock (_gate) _running[query.Listed!.Id] = query;
    }

    /// <param name="slow">Null: the query is not kept.</param>
    public void End(ListedQuery query, SlowQuery? slow)
    {
        lock (_gate)
        {
            _running.Remove(query.Id);
            if (slow is null) return;
            _slow.Add(slow);
            if (_slow.Count <= MaxSlow) return;
            // The user with the most entries loses one, so that nobody can push out those of the others.
            var busiest = _slow.CountBy(kept => kept.Query.Caller.User ?? "").MaxBy(count => count.Value).Key;
            _slow.RemoveAt(_slow.FindIndex(kept => (kept.Query.Caller.User ?? "") == busiest));
        }
    }

    /// <summary>The oldest first.</summary>
    public List<WatchedQuery> RunningFor(Caller caller)
    {
        lock (_gate) return [.. _running.Values.Where(query => query.Listed!.IsShownTo(caller)).OrderBy(query => query.Listed!.Began)];
    }

    /// <summary>The newest first.</summary>
    public List<SlowQuery> SlowFor(Caller caller)
    {
        lock (_gate) return [.. _slow.Where(slow => slow.Query.IsShownTo(caller)).Reverse()];
    }
}
