using System.Collections.Immutable;
using Harper.Core.Agreement;
using Harper.Core.Identity;

namespace Harper.Actors.Agreement;

/// <summary>
/// The locks of one SQL session, of which the leader grants some and this node the others (ADR 68). Savepoints count the batches of both.
/// </summary>
internal class SessionLocks(AgreedTables tables)
{
    /// <summary>For each batch of <see cref="Local"/>, the <see cref="Depth"/> at which it was taken.</summary>
    private readonly List<int> _localBatches = [];

    private LockHolder? _local;

    public LockHolder OfLeader { get; } = new(tables.Locks, tables.Parts.NewId());

    public Guid SessionId => OfLeader.SessionId;

    /// <inheritdoc cref="LockHolder.Depth"/>
    public int Depth => OfLeader.Depth + (_local?.Depth ?? 0);

    public int CountOfTransaction => OfLeader.CountOfTransaction + (_local?.CountOfTransaction ?? 0);

    protected LockHolder Local => _local ??= new(tables.LocalLocks, SessionId);

    protected bool HoldsLocal => _local is { HoldsAny: true };

    protected int CountOfSession => OfLeader.CountOfSession + (_local?.CountOfSession ?? 0);

    protected bool HasLostOfTransaction => OfLeader.HasLostOfTransaction || _local is { HasLostOfTransaction: true };

    protected bool HasLostOfSession => OfLeader.HasLostOfSession || _local is { HasLostOfSession: true };

    public bool IsLocal(WantedLock wanted) =>
        tables.Parts.Databases.Find(wanted.Name.Database) is { } database && LocalLocks.Grants(database.Engine.Catalog, wanted.Name);

    /// <inheritdoc cref="LockHolder.Has"/>
    public bool Has(WantedLock wanted) => (IsLocal(wanted) ? Local : OfLeader).Has(wanted);

    /// <inheritdoc cref="LockHolder.Missing"/>
    public virtual ImmutableArray<WantedLock> Missing(ImmutableArray<WantedLock> wanted)
    {
        var (ofLeader, local) = Split(wanted);
        return local.IsEmpty ? OfLeader.Missing(ofLeader) : OfLeader.Missing(ofLeader).AddRange(Local.Missing(local));
    }

    /// <inheritdoc cref="LockHolder.TryTakeOnCredit"/>
    public bool TryTakeOnCredit(DatabaseName database, ImmutableArray<WantedLock> wanted) =>
        Split(wanted).Local.IsEmpty && OfLeader.TryTakeOnCredit(database, wanted);

    /// <inheritdoc cref="LockHolder.ReleaseTo"/>
    public void ReleaseTo(int depth)
    {
        while (_localBatches is [.., var last] && last >= depth) _localBatches.RemoveAt(_localBatches.Count - 1);
        _local?.ReleaseTo(_localBatches.Count);
        OfLeader.ReleaseTo(Math.Max(0, depth - _localBatches.Count));
    }

    public void EndTransaction()
    {
        _localBatches.Clear();
        _local?.EndTransaction();
        OfLeader.EndTransaction();
    }

    public void ReleaseAllOfSession()
    {
        _local?.ReleaseAllOfSession();
        OfLeader.ReleaseAllOfSession();
    }

    /// <inheritdoc cref="LockHolder.TellReleasesAsync"/>
    public async ValueTask TellReleasesAsync()
    {
        if (_local is not null) await _local.TellReleasesAsync().ConfigureAwait(false);
        await OfLeader.TellReleasesAsync().ConfigureAwait(false);
    }

    /// <inheritdoc cref="LockHolder.ReleaseOfSession"/>
    protected bool ReleaseOfSession(WantedLock held) => _local?.ReleaseOfSession(held) == true || OfLeader.ReleaseOfSession(held);

    /// <summary>Must follow each request, which adds at most one local batch.</summary>
    protected void NoteLocalBatch()
    {
        if (_local?.Depth > _localBatches.Count) _localBatches.Add(Depth - 1);
    }

    /// <param name="wanted">Locks in one database.</param>
    protected (ImmutableArray<WantedLock> OfLeader, ImmutableArray<WantedLock> Local) Split(ImmutableArray<WantedLock> wanted)
    {
        if (wanted.IsEmpty || tables.Parts.Databases.Find(wanted[0].Name.Database)?.Engine.Catalog is not { HasLocalLocks: true } catalog)
            return (wanted, []);
        foreach (var one in wanted)
            if (!LocalLocks.Grants(catalog, one.Name)) return SplitMixed(wanted);
        return ([], wanted);
    }

    private (ImmutableArray<WantedLock>, ImmutableArray<WantedLock>) SplitMixed(ImmutableArray<WantedLock> wanted)
    {
        var isLocal = wanted.ToLookup(IsLocal);
        return ([.. isLocal[false]], [.. isLocal[true]]);
    }
}
