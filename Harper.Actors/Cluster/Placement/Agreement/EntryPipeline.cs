using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Core.Agreement;
using Harper.Core.Commit;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Agreement;

/// <summary>The Raft entries of a database that the leader has appended and not applied yet (ADR 50). Only the running round uses it.</summary>
internal sealed class EntryPipeline
{
    /// <summary>Each dry run repeats the changes in flight, so these limit its cost.</summary>
    private const int MaxEntries = 64, MaxBytes = 256 << 10;

    /// <summary>Beyond so many entries, writes gather for a moment. A burst would otherwise fill the pipeline with tiny entries.</summary>
    private const int UnpacedEntries = 4, PaceMs = 4;

    private readonly List<(Decision Decision, ImmutableArray<Transaction> Transactions, Task<bool> Committed)> _entries = [];
    private IDatabaseHandle? _database;

    public bool IsEmpty => _entries is [];

    /// <summary>The basis of the next entry, unless the pipeline is empty.</summary>
    public Stamp? Last => IsEmpty ? null : _entries[^1].Decision.Last;

    /// <summary>Whether a proposal only writes rows, and is no retry of a write in flight.</summary>
    public bool Admits(Proposal proposal)
    {
        if (proposal.Purpose != ProposalPurpose.Judge || proposal.Tables.IsEmpty) return false;
        if (proposal.Tables.Any(static table => HiddenTables.Has(table.Name) && table.Name != HiddenTables.Sequences)) return false;
        if (proposal.Request.Name is not { } name) return true;
        return !name.IsInDoubt && !_entries.Exists(entry => entry.Decision.Names.Any(named => named.Name.Text == name.Text));
    }

    public void Add(IDatabaseHandle database, Decision decision, ImmutableArray<Transaction> transactions, Task<bool> committed)
    {
        _database = database;
        _entries.Add((decision, transactions, committed));
    }

    public CommitRequest.Draft Precede(CommitRequest.Draft draft) => IsEmpty ? draft : draft with
    {
        InFlight = [.. _entries.SelectMany(entry => entry.Transactions)],
        InFlightAfter = _entries[0].Decision.Basis.Version,
    };

    /// <summary>Waits until another entry may follow. Returns the database of the entries in flight, or null if none is left.</summary>
    public async ValueTask<IDatabaseHandle?> WaitForRoomAsync()
    {
        if (_entries.Count >= UnpacedEntries) await Task.Delay(PaceMs).ConfigureAwait(false);
        while (_entries is [var (oldest, _, committed), ..])
        {
            var isFull = _entries.Count >= MaxEntries || _entries.Sum(entry => entry.Decision.Bytes.Length) > MaxBytes;
            if (!isFull && !committed.IsCompleted) return _database;
            var isApplied = await committed.ConfigureAwait(false)
                && await _database!.WaitForVersionAsync(oldest.Last, TimeSpan.FromSeconds(1), default).ConfigureAwait(false);
            if (isApplied) _entries.RemoveAt(0);
            else await DrainAsync().ConfigureAwait(false);
        }

        return null;
    }

    public async ValueTask DrainAsync()
    {
        foreach (var entry in _entries) await entry.Committed.ConfigureAwait(false);
        _entries.Clear();
    }
}
