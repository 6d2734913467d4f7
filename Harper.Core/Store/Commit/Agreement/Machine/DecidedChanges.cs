using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Positions;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Snapshots;
using Harper.Core.Values;

namespace Harper.Core.Agreement;

/// <summary>
/// The committed Raft entries of one database. An entry that the database cannot take yet stays here, and in every snapshot, because this node may be part
/// of the majority that has it. Any thread may use it.
/// </summary>
internal sealed class DecidedChanges(DatabaseName name)
{
    /// <summary>Beyond this the oldest waiting decisions are given up. The database then gets their changes from a peer, as after a long absence.</summary>
    private const long MaxWaitingBytes = 32 << 20;

    /// <summary>The answer to each current read names so many.</summary>
    private const int MostDrops = 256;

    private readonly Lock _gate = new();
    private readonly Queue<Decision> _waiting = new();
    private readonly DecidedNames _names = new();
    private Decision? _last;
    private (DatabaseCatalog? In, ImmutableArray<TableDrop> Of, ImmutableArray<TableDrop> Drops) _due;
    private long _waitingBytes;

    /// <summary>The origin's first commit, if this node was no voter then. A follower takes it from a stream or a full copy (rule 39).</summary>
    private Stamp _startBeforeVote;

    /// <summary>The database that is taking the waiting entries. Null if one of them did not fit it.</summary>
    private volatile IDatabaseEngine? _fed;

    public DatabaseName Name => name;

    public ShapeCache Shapes { get; } = new();

    /// <summary>Null: nothing was decided yet.</summary>
    public Decision? Last => Volatile.Read(ref _last);

    public ReadLeaseRecord Leases { get; private set; } = ReadLeaseRecord.None;

    /// <summary>The latest term in which this node has led for the database.</summary>
    public ICommitTerm? Term { get; set; }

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
    public ReadIndex? ReadIndexIn(IDatabaseEngine database, string group, bool isWritable)
    {
        if (!MayLead(database)) return null;
        lock (_gate)
        {
            if (_last is null || _last.Group != group) return null;
            var version = VersionIn(database, _last);
            var needed = _waiting.TryPeek(out var first) && database == _fed && isWritable ? first.Previous : _last.Last.Version;
            return version >= needed && version <= _last.Last.Version ? new ReadIndex(_last.Last, LatestDrops) : null;
        }
    }

    /// <summary>Whether the change with this stamp is committed.</summary>
    public bool Has(Stamp stamp) => Last?.Last is { } last && last.Origin == stamp.Origin && last.Version >= stamp.Version;

    /// <summary>Whether the database has exactly what this group has committed, so that the next batch can be evaluated on it.</summary>
    public bool IsAppliedIn(IDatabaseEngine database, string group) =>
        Last is { } last && last.Group == group && VersionIn(database, last) == last.Last.Version && MayLead(database);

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
    public List<Decision> Save(IDatabaseEngine? database)
    {
        lock (_gate)
        {
            ForgetApplied(database);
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

            (_last, _fed) = (last, null);
            Leases = (last is null ? null : ReadLeaseRecord.In(last)) ?? ReadLeaseRecord.None;
        }
    }

    /// <summary>Whether the database's version will still rise through the waiting entries.</summary>
    public bool CanAdvance(IDatabaseEngine database) =>
        Waiting > 0 && (!DueIn(database.Catalog).IsEmpty || NextCommits(database, maxBytes: 0) is not null);

    public bool HasWorkFor(IDatabaseEngine database) => Waiting > 0 || !DueIn(database.Catalog).IsEmpty;

    /// <summary>Writes the next entries. What the writer has refused is tried again by the next call.</summary>
    /// <returns>Whether it has made progress, and more entries wait.</returns>
    public bool Apply(ICommitStore store, long maxBytes)
    {
        var (database, hadEntries) = (store.Engine, Waiting > 0);
        var commits = ApplyDrops(store) is null ? NextCommits(database, maxBytes) : null;
        var before = database.Positions.Through;
        if (commits is [_, ..]) store.Commit(commits);
        var hasAdvanced = !ReferenceEquals(before, database.Positions.Through);
        lock (_gate)
        {
            ForgetApplied(database);
            _fed = hasAdvanced || !hadEntries || _waiting.Count == 0 ? database : null;
            return hasAdvanced && _waiting.Count > 0;
        }
    }

    /// <returns>Why the writer has refused; null if no drop is left.</returns>
    public string? ApplyDrops(ICommitStore store) => Drops.IsEmpty || DueIn(store.Engine.Catalog) is not [_, ..] due ? null
        : (store.Commit([new CommitRequest.Schema([.. due.Select(drop => drop.ToEdit())])]) as CommitResult.Rejected)?.Message;

    private static bool MayLead(IDatabaseEngine database) => new ReplicaState(database.Positions, database.Counts.MissingBlobs).Allows(ReplicaUse.Lead);

    private static double VersionIn(IDatabaseEngine database, Decision entry) => database.Positions.Through.GetValueOrDefault(entry.Last.Origin);

    /// <summary>The drops that this node has yet to carry out. Every step asks, so the answer is kept.</summary>
    private ImmutableArray<TableDrop> DueIn(DatabaseCatalog catalog)
    {
        lock (_gate)
        {
            if (!ReferenceEquals(_due.In, catalog) || _due.Of != Drops) _due = (catalog, Drops, Drops.RemoveAll(drop => !drop.IsDueIn(catalog)));
            return _due.Drops;
        }
    }

    private List<CommitRequest.Remote>? NextCommits(IDatabaseEngine database, long maxBytes)
    {
        if (NextEntries(database, maxBytes) is not { } entries) return null;
        List<CommitRequest.Remote>? all = null;
        var through = VersionIn(database, entries[0]);
        foreach (var entry in entries)
        {
            if (entry.Previous > through || entry.CommitsFor(database.Catalog, through, Shapes) is not { } commits) break;
            if (all is null) all = commits;
            else all.AddRange(commits);
            through = entry.Last.Version;
        }

        return all;
    }

    /// <summary>Decoding is left to the caller, because every read on the leader needs the lock.</summary>
    private List<Decision>? NextEntries(IDatabaseEngine database, long maxBytes)
    {
        lock (_gate)
        {
            ForgetApplied(database);
            if (!_waiting.TryPeek(out var first) || !DueIn(database.Catalog).IsEmpty) return null;

            // A voter that has just become an edge must not store the rows of others. Its hubs send it its own.
            if ((database.Positions.IsEdge || first.Last == _startBeforeVote) && Term is not { IsLeading: true }) return null;
            if (SnapshotRules.DefersRaftEntries(database.Positions, first.Last.Origin)) return null;
            List<Decision> entries = [];
            foreach (var entry in _waiting)
            {
                entries.Add(entry);
                if ((maxBytes -= entry.Bytes.Length) < 0) break;
            }

            return entries;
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

        _last = decision.Transactions.IsDefaultOrEmpty ? decision : decision with { Transactions = default };
        if (decision.Last.Version == decision.Previous) return;
        if (predatesVote && decision.Previous == 0) _startBeforeVote = decision.Last;
        _waiting.Enqueue(decision);
        _waitingBytes += decision.Bytes.Length;
        while (_waitingBytes > MaxWaitingBytes) _waitingBytes -= _waiting.Dequeue().Bytes.Length;
    }

    private void ForgetApplied(IDatabaseEngine? database)
    {
        while (database is not null && _waiting.TryPeek(out var oldest) && VersionIn(database, oldest) >= oldest.Last.Version)
            _waitingBytes -= _waiting.Dequeue().Bytes.Length;
    }
}
