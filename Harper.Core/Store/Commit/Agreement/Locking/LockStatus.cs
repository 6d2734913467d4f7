namespace Harper.Core.Agreement;

/// <summary>A lock that a session holds or waits for, as the leader reports it. It travels as JSON.</summary>
/// <param name="High">With <paramref name="Low"/>, the halves of <see cref="LockName.Item"/>.</param>
internal sealed record LockStatus(Guid Owner, string Database, string Table, LockKind Kind, long High, long Low, LockMode Mode)
{
    public const int MaxListed = 10_000, MaxBlockers = 32;

    /// <summary>The holders that it waits for, then those ahead of it in the queue; null: it is granted.</summary>
    public Guid[]? Blockers { get; init; }

    internal bool IsGranted => Blockers is null;

    /// <summary>As in <c>pg_locks.locktype</c>.</summary>
    internal string TypeName => Kind switch
    {
        LockKind.Table => "relation",
        LockKind.Row or LockKind.Value or LockKind.WriteIntent => "tuple",
        LockKind.Number or LockKind.Pair => "advisory",
        _ => "object",
    };

    /// <summary>The row modes share their numbers with four table modes, so <c>ToString</c> could return either name.</summary>
    internal string ModeName => Mode switch
    {
        LockMode.AccessShare => "AccessShareLock",
        LockMode.RowShare => "RowShareLock",
        LockMode.Exclusive => "ExclusiveLock",
        LockMode.AccessExclusive => "AccessExclusiveLock",
        _ => $"{Mode}Lock",
    };

    /// <summary>Lists the waiters first. Like PostgreSQL, it leaves out row locks that nobody waits for.</summary>
    public static List<LockStatus> ListOf(Dictionary<Guid, LockSession> sessions, LockQueues queues)
    {
        var ids = sessions.ToDictionary(LockOwner (pair) => pair.Value, pair => pair.Key);
        var waiters = ids.Keys.Where(owner => owner.Awaited.Count > 0).ToList();
        var contended = waiters.Select(owner => owner.Awaited.Peek().Name).ToHashSet();
        var waiting =
            from owner in waiters
            let blockers = queues.BlockersOf(owner).Where(ids.ContainsKey).Distinct().Take(MaxBlockers)
            select Of(ids[owner], owner.Awaited.Peek()) with { Blockers = [.. blockers.Select(blocker => ids[blocker])] };
        var granted =
            from session in sessions.Values
            from held in session.Batches.SelectMany(batch => batch).Concat(session.OfSession).Concat(session.Taken).Where(IsListed)
            select Of(ids[session], held);
        return [.. waiting.Concat(granted.Distinct()).Take(MaxListed)];

        bool IsListed(WantedLock held) => held.Name.Kind is LockKind.Table or LockKind.Number or LockKind.Pair || contended.Contains(held.Name);
    }

    private static LockStatus Of(Guid owner, WantedLock wanted)
    {
        var (database, table, kind, item) = wanted.Name;
        return new LockStatus(owner, database.Value, table, kind, (long)(item >> 32), (long)(item & uint.MaxValue), wanted.Mode);
    }
}
