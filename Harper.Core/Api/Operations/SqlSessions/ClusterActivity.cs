using Harper.Core.Agreement;

namespace Harper.Core.Operations;

/// <summary>The sessions and locks of one node. Only the leader has locks.</summary>
internal sealed record NodeActivity(List<SqlSession> Sessions, List<LockStatus> Locks);

/// <summary>A transaction with an ID below <paramref name="Xmax"/> is open or has ended, unless it runs on one of the missing nodes.</summary>
internal sealed record TransactionSnapshot(long Xmax, List<long> Open, List<string> MissingNodes);

/// <summary>The sessions and locks of the cluster, as far as one caller may see them.</summary>
internal sealed class ClusterActivity
{
    private readonly ILookup<int, SqlSession> _byPid;
    private readonly ILookup<Guid?, SqlSession> _byOwner;
    private readonly ILookup<Guid?, LockStatus> _awaited;
    private readonly Func<SqlSession, bool> _isVisible;

    /// <param name="identity">The caller's <see cref="SqlSession.Identity"/>.</param>
    public ClusterActivity(List<NodeActivity> nodes, bool isSuperUser, string? identity)
    {
        var all = nodes.SelectMany(node => node.Sessions).ToList();
        _isVisible = session => isSuperUser || (identity is not null && session.Identity == identity);
        _byPid = all.ToLookup(session => session.Pid);
        _byOwner = all.ToLookup(session => session.LockOwner);
        Sessions = [.. all.Where(_isVisible).OrderBy(session => session.SessionStart)];
        Locks = [.. nodes.SelectMany(node => node.Locks).Where(status => isSuperUser || _byOwner[status.Owner].Any(_isVisible))];
        _awaited = Locks.Where(status => !status.IsGranted).ToLookup(Guid? (status) => status.Owner);
        if (nodes.Exists(node => node.Locks.Count >= LockStatus.MaxListed)) Warnings.Add($"only {LockStatus.MaxListed} locks are listed");
    }

    public List<SqlSession> Sessions { get; }

    public List<LockStatus> Locks { get; }

    /// <summary>Says what is missing from the lists.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Null: the node of that session has not answered.</summary>
    public int? PidOf(Guid owner) => _byOwner[owner].FirstOrDefault()?.Pid;

    public LockStatus? AwaitedBy(SqlSession session) => _awaited[session.LockOwner].FirstOrDefault();

    /// <summary>A blocker whose session is unknown shows as 0.</summary>
    public int[] BlockersOf(int pid) => [.. _byPid[pid].SelectMany(session => AwaitedBy(session)?.Blockers ?? []).Select(owner => PidOf(owner) ?? 0)];

    /// <summary>The session that the caller wants to signal; null: there is none.</summary>
    /// <exception cref="OperationError">403: it belongs to another user.</exception>
    public SqlSession? Target(int pid) => _byPid[pid].ToList() switch
    {
        [] => null,
        [var only] when _isVisible(only) => only,
        [_] => throw new OperationError(403, "Only a super_user may cancel or terminate the session of another user"),
        _ => throw OperationError.Bad($"Sessions on several nodes have the process ID {pid}, so none was signalled"),
    };
}
