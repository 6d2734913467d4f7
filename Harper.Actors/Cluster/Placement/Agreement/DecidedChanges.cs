using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Snapshots;
using Harper.Core.Values;

namespace Harper.Actors.Agreement;

/// <summary>
/// Holds the last decision for one database, and hands decisions to its writer. One that the writer cannot take yet stays here, and in every snapshot, because
/// this node may be part of the majority that has it. Any thread may use it.
/// </summary>
/// <param name="wake">Has the actor of the database call <see cref="CatchUpAsync"/>.</param>
/// <param name="leads">Whether this node decides for the database.</param>
internal sealed class DecidedChanges(DatabaseName name, IDatabaseDirectory databases, Action wake, Func<bool> leads)
{
    /// <summary>Beyond this the oldest waiting decisions are given up. The database then gets their changes from a peer, as after a long absence.</summary>
    private const long MaxWaitingBytes = 32 << 20;

    /// <summary>The answer to each current read names so many.</summary>
    private const int MostDrops = 256;

    private readonly Lock _gate = new();
    private readonly Queue<Decision> _waiting = new();
    private readonly DecidedNames _names = new();
    private readonly ShapeCache _shapes = new();
    private Decision? _last;
    private (DatabaseCatalog? In, ImmutableArray<TableDrop> Of, ImmutableArray<TableDrop> Drops) _due;
    private long _waitingBytes;

    /// <summary>The origin's first commit, if this node was no voter then. A follower takes it from a stream or a full copy (rule 39).</summary>
    private Stamp _startBeforeVote;

    /// <summary>The database whose writer was last given all waiting decisions. Null if one of them did not fit it.</summary>
    private IDatabaseHandle? _fed;
    private volatile Task _applying = Task.CompletedTask;

    public DatabaseName Name => name;

    /// <summary>Null: nothing was decided yet.</summary>
    public Decision? Last => Volatile.Read(ref _last);

    public ReadLeaseRecord Leases { get; private set; } = ReadLeaseRecord.None;

    public bool IsApplying => !_applying.IsCompleted;

    public int Waiting => _waiting.Count;

    /// <summary>The latest drop of each table, the newest first.</summary>
    public ImmutableArray<TableDrop> Drops { get; private set; } = [];

    public ImmutableArray<TableDrop> LatestDrops => Drops is var all && all.Length > MostDrops ? all[..MostDrops] : all;

    /// <summary>Takes the next entry of the log, unless it builds on an older one than the last.</summary>
    public void Take(Decision decision, bool predatesVote = false)
    {
        lock (_gate)
        {
            Leases = ReadLeaseRecord.In(decision) ?? Leases;
            if (decision.Basis != (_last?.Last ?? default)) return;
            Note(decision);
            Add(decision, predatesVote);
        }
    }

    /// <summary>Null unless the last decision is of this group, and the database has it or can get it from the waiting ones.</summary>
    public ReadIndex? ReadIndexIn(Guid group)
    {
        if (databases.Find(name) is not { } database || !database.Replica().Allows(ReplicaUse.Lead)) return null;
        lock (_gate)
        {
            if (_last is null || !Guid.TryParseExact(_last.Group, "N", out var own) || own != group) return null;
            var version = database.VersionOf(_last.Last.Origin);
            var needed = _waiting.TryPeek(out var first) && database == _fed && database.RefusesWrites is null ? first.Previous : _last.Last.Version;
            return version >= needed && version <= _last.Last.Version ? new ReadIndex(_last.Last, LatestDrops) : null;
        }
    }

    /// <summary>What was decided for a named write; null: nothing, unless that was forgotten.</summary>
    public Verdict? Recall(WriteName write, out bool mayBeForgotten)
    {
        lock (_gate)
        {
            mayBeForgotten = _names.MayHaveForgotten(write);
            return _names.Find(write);
        }
    }

    /// <summary>The waiting decisions, and then the last one without its changes.</summary>
    public List<Decision> Save()
    {
        lock (_gate)
        {
            ForgetApplied(databases.Find(name));
            var names = Leases.Holders.IsEmpty ? _names.Repeats : Leases.After(_names.Repeats);
            return _last is null ? []
                : [.. _waiting, (_last with { Basis = _last.Last, Names = names, Forgotten = _names.Newest, Drops = Drops }).With([])];
        }
    }

    /// <summary>Takes what <see cref="Save"/> gave on any node. Earlier decisions that wait here stay, since that node may be gone.</summary>
    public void Restore(IEnumerable<Decision> saved)
    {
        lock (_gate)
        {
            Decision? last = null;
            foreach (var decision in saved)
            {
                // A snapshot does not say when this node got its vote.
                if (decision.Last.Origin != _last?.Last.Origin || decision.Last.Version > _last.Last.Version) Add(decision, predatesVote: true);
                Note(last = decision);
            }

            _last = last;
            Leases = (last is null ? null : ReadLeaseRecord.In(last)) ?? ReadLeaseRecord.None;
        }
    }

    /// <summary>Hands the writer what it can take now. If something else must end first, the actor of the database sees to it.</summary>
    public void Apply()
    {
        if (!TryApply()) wake();
    }

    /// <summary>Waits for the writer, carries out drops, and hands over the rest. So what the writer has refused is tried again too.</summary>
    public async Task CatchUpAsync()
    {
        do
        {
            await _applying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (databases.Find(name) is not { } database || await database.EndTablesAsync(Drops).ConfigureAwait(false) is not null) return;
        }
        while (!TryApply());
    }

    /// <summary>The drops that this node has yet to carry out. Every round asks, so the answer is kept.</summary>
    public ImmutableArray<TableDrop> DueIn(DatabaseCatalog catalog)
    {
        lock (_gate)
        {
            if (!ReferenceEquals(_due.In, catalog) || _due.Of != Drops) _due = (catalog, Drops, Drops.RemoveAll(drop => !drop.IsDueIn(catalog)));
            return _due.Drops;
        }
    }

    private bool TryApply()
    {
        lock (_gate)
        {
            if (databases.Find(name) is not { } database) return true;
            if (!DueIn(database.Engine.Catalog).IsEmpty) return false;
            ForgetApplied(database);
            if (!_waiting.TryPeek(out var first)) return true;

            // A voter that has just become an edge must not store the rows of others. Its hubs send it its own.
            if (database.Engine.Positions.RowFilters is { IsEmpty: false } filters && filters.Any(each => each.Value.Edge != each.Key) && !leads()) return true;
            if (first.Last == _startBeforeVote && !leads()) return true;
            if (SnapshotRules.DefersRaftEntries(database.Engine.Positions, first.Last.Origin)) return true;
            if (IsApplying) return false;
            var through = database.VersionOf(first.Last.Origin);
            foreach (var decision in _waiting)
            {
                if (decision.Previous > through || decision.CommitsFor(database.Engine.Catalog, through, _shapes) is not { } requests) break;

                // The last commit ends last.
                foreach (var request in requests) _applying = database.CommitAsync(request);
                through = decision.Last.Version;
            }

            _fed = through == _last?.Last.Version ? database : null;
            return true;
        }
    }

    private void Note(Decision decision)
    {
        _names.Take(decision);
        if (!decision.Drops.IsEmpty)
            Drops = [.. Drops.Concat(decision.Drops).OrderByDescending(drop => drop.Version).DistinctBy(drop => drop.Table)];
    }

    private void Add(Decision decision, bool predatesVote)
    {
        // Another origin begins only where no member has more of the one before, so what waits of that was never acknowledged.
        if (decision.Last.Origin != _last?.Last.Origin)
        {
            _waiting.Clear();
            _waitingBytes = 0;
        }

        _last = decision;
        if (decision.Last.Version == decision.Previous) return;
        if (predatesVote && decision.Previous == 0) _startBeforeVote = decision.Last;
        _waiting.Enqueue(decision);
        _waitingBytes += decision.Bytes.Length;
        while (_waitingBytes > MaxWaitingBytes) _waitingBytes -= _waiting.Dequeue().Bytes.Length;
    }

    private void ForgetApplied(IDatabaseHandle? database)
    {
        while (database is not null && _waiting.TryPeek(out var oldest) && database.VersionOf(oldest.Last.Origin) >= oldest.Last.Version)
            _waitingBytes -= _waiting.Dequeue().Bytes.Length;
    }
}
