using Harper.Actors.Agreement;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;

namespace Harper.Actors.Postgres;

/// <summary>A sequence with the database that has it.</summary>
internal sealed record SequenceIn(DatabaseName Database, SequenceDeclaration Declared)
{
    public string Id => Declared.Id;
}

/// <summary>
/// The sequences as one session uses them. Values come from the leader or from the node's ranges, and no rollback returns them. Only a sequence that the
/// transaction has made or restarted counts in the session, since no other can see it yet.
/// </summary>
internal sealed class PgSequences(PgParts parts) : ISequenceCounters
{
    /// <summary>The most values that a session keeps for CACHE.</summary>
    private const int MostCached = 100_000;

    private readonly Dictionary<string, SequenceCounter> _uncommitted = [];
    private readonly Dictionary<string, Queue<long>> _cached = [];

    /// <summary>For each sequence, where the session's last draw has left it, and the stored counter of that moment. The leader may have drawn ahead.</summary>
    private readonly Dictionary<string, (SequenceCounter Own, SequenceCounter Stored)> _drawn = [];

    /// <summary>What <c>currval</c> gives, by the ids of the sequences.</summary>
    public Dictionary<string, long> Current { get; } = [];

    /// <summary>The id of the sequence whose value <c>lastval</c> gives; null: the session has drawn none.</summary>
    public string? Last { get; set; }

    /// <summary>The counter as this node has it. Another node may have moved it on.</summary>
    public SequenceCounter CounterOf(SequenceIn sequence)
    {
        if (!IsCommitted(sequence)) return _uncommitted.TryGetValue(sequence.Id, out var own) ? own : SequenceCounter.Of(sequence.Declared, null);
        using var view = parts.Data.Databases.Find(sequence.Database)!.OpenView();
        return SequenceCounter.In(view, sequence.Declared);
    }

    public SequenceCounter Of(PgSequence sequence) => CounterOf(new SequenceIn(new DatabaseName(sequence.Home.Database), sequence.Declared));

    /// <summary>The counter from which the next values of this session will probably follow.</summary>
    public SequenceCounter Expected(SequenceIn sequence)
    {
        if (_cached.GetValueOrDefault(sequence.Id)?.TryPeek(out var next) == true) return new(next, IsGiven: false);
        if (RangesOf(sequence)?.Peek() is { } reserved) return new(reserved, IsGiven: false);
        var stored = CounterOf(sequence);
        return _drawn.TryGetValue(sequence.Id, out var last) && last.Stored == stored ? last.Own : stored;
    }

    /// <summary>Whether the next value of the sequence needs a request to the leader.</summary>
    public bool MustAsk(SequenceIn sequence) => !_cached.ContainsKey(sequence.Id) && IsCommitted(sequence) && RangesOf(sequence) is null;

    /// <summary>Keeps the values that have come with a lock grant for the next <see cref="DrawAsync"/>.</summary>
    public void Keep(SequenceIn sequence, IReadOnlyList<long> values)
    {
        if (values.Count == 0) return;
        _cached[sequence.Id] = new Queue<long>(values);
        _drawn[sequence.Id] = (new SequenceCounter(values[^1], IsGiven: true), CounterOf(sequence));
    }

    /// <returns>Fewer values if the sequence has no more.</returns>
    public async ValueTask<List<long>> DrawAsync(SequenceIn sequence, int count, CancellationToken cancellation)
    {
        var declared = sequence.Declared;
        if (!IsCommitted(sequence))
        {
            var steps = CounterOf(sequence).Following(declared).Take(count).ToList();
            if (steps is [.., var last]) _uncommitted[sequence.Id] = last;
            return steps.ConvertAll(step => step.Last);
        }

        if (!_cached.Remove(sequence.Id, out var ready)) ready = [];

        // The node's ranges make a cache useless, and another node's setval could not empty it.
        if (RangesOf(sequence) is not null)
            return await parts.Data.Writes.Sequences.DrawAsync(sequence.Database, declared, count, cancellation).ConfigureAwait(false);
        if (ready.Count < count)
        {
            var drawn = (int)Math.Max(count - ready.Count, Math.Min(declared.Cache, MostCached));
            var fresh = await parts.Data.Writes.Sequences.DrawAsync(sequence.Database, declared, drawn, cancellation).ConfigureAwait(false);
            fresh.ForEach(ready.Enqueue);
            if (ready.Count > 0) _drawn[sequence.Id] = (new SequenceCounter(ready.Last(), IsGiven: true), CounterOf(sequence));
        }

        List<long> values = [];
        while (values.Count < count && ready.TryDequeue(out var value)) values.Add(value);
        if (ready.Count > 0) _cached[sequence.Id] = ready;
        return values;
    }

    public Task SetAsync(SequenceIn sequence, SequenceCounter counter, CancellationToken cancellation)
    {
        _cached.Remove(sequence.Id);
        _drawn.Remove(sequence.Id);
        if (IsCommitted(sequence)) return parts.Data.Writes.Sequences.SetAsync(sequence.Database, sequence.Declared, counter, cancellation);
        _uncommitted[sequence.Id] = counter;
        return Task.CompletedTask;
    }

    /// <summary>What a commit that changes the schema must store of counters: those of its new sequences, and the end of those that it drops.</summary>
    public IEnumerable<LocalWrite> WritesOfCommit(DatabaseSchema stored, DatabaseSchema next)
    {
        var changes = next.ChangesSince(stored);
        foreach (var gone in changes.Select(change => change.Before).OfType<SequenceDeclaration>().Where(sequence => !next.HasSequenceWithId(sequence.Id)))
            yield return new LocalWrite(HiddenTables.Sequences, SequenceCounter.KeyOf(gone), WriteMode.Delete, Core.Values.EncodedRecord.Empty);
        foreach (var sequence in changes.Select(change => change.After).OfType<SequenceDeclaration>())
            if (_uncommitted.TryGetValue(sequence.Id, out var counter)) yield return counter.ToWrite(sequence);
    }

    /// <param name="temporary">Its sequences go on counting in the session.</param>
    public void EndTransaction(DatabaseSchema? temporary)
    {
        foreach (var id in _uncommitted.Keys)
            if (temporary?.HasSequenceWithId(id) != true) _uncommitted.Remove(id);
    }

    /// <summary>DISCARD SEQUENCES.</summary>
    public void Discard()
    {
        _cached.Clear();
        _drawn.Clear();
        Current.Clear();
        Last = null;
    }

    public static OperationError OutOfBounds(SequenceDeclaration sequence, long value) => PgError.Of(
        "22003", FormattableString.Invariant($"setval: value {value} is out of bounds for sequence \"{sequence.Name}\" ({sequence.Least}..{sequence.Most})"));

    private NodeSequence? RangesOf(SequenceIn sequence) => parts.Data.Writes.Sequences.RangesOf(sequence.Database, sequence.Declared);

    private bool IsCommitted(SequenceIn sequence) =>
        parts.Data.Databases.Find(sequence.Database)?.Engine.Catalog.Schema is { } schema
        && (schema.Sequence(sequence.Declared.Name)?.Id == sequence.Id || schema.HasSequenceWithId(sequence.Id));
}
