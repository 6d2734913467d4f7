using Harper.Actors.Consensus;
using Harper.Core.Consensus;
using Harper.Core.Storage.Memory;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>The Raft log of one voter, in the real <see cref="LogStore"/> on a disk that can lose power.</summary>
internal sealed class SimulatedRaftLog : IAsyncDisposable
{
    private readonly MemoryStore _disk = new();
    private readonly LogStore _store;

    public SimulatedRaftLog()
    {
        _store = new LogStore(_disk);
        Write(() => _store.BeginAsync(new Group(Guid.Empty, []), Guid.Empty, LogSnapshot.None));
    }

    /// <summary>The latest term whose beginning it has stored.</summary>
    public long Term { get; private set; }

    public List<ReadOnlyMemory<byte>> Entries { get; } = [];

    public FollowerProgress Progress => new(Term, Entries.Count, QuickestMs: 0);

    /// <summary>Raft's rule for a vote.</summary>
    public bool IsNewerThan(SimulatedRaftLog other) => (Term, Entries.Count).CompareTo((other.Term, other.Entries.Count)) > 0;

    public void Append(ReadOnlyMemory<byte> entry)
    {
        Entries.Add(entry);
        Write(() => _store.PutAsync(Entries.Count, new LogEntry(Term, (byte)AgreedTopic.Tables, entry)));
    }

    /// <summary>Replaces what an earlier leader has left with the committed entries of a new one.</summary>
    public void Follow(long term, List<ReadOnlyMemory<byte>> committed)
    {
        var common = Entries.Zip(committed).TakeWhile(pair => pair.First.Span.SequenceEqual(pair.Second.Span)).Count();
        if (common < Entries.Count) Write(() => _store.CutAsync(common + 1));
        Entries.RemoveRange(common, Entries.Count - common);
        Term = term;
        Write(() => _store.VoteAsync(term, Guid.Empty));
        foreach (var entry in committed.Skip(common)) Append(entry);
    }

    public void LosePower()
    {
        _disk.LosePower();
        var stored = _store.Read();
        var isIntact = stored is not null && stored.Term == Term && stored.Entries.Count == Entries.Count
            && stored.Entries.Zip(Entries).All(pair => pair.First.Bytes.Span.SequenceEqual(pair.Second.Span));
        Assert.True(isIntact, "A voter restarts without a Raft entry or a term that it has acknowledged");
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    /// <summary>Writes in place of the store's thread, so that the history depends on its seed alone.</summary>
    private void Write(Func<Task> change)
    {
        Assert.True(_store.TryReserve());
        _ = change();
        _store.WriteReserved();
        Assert.Null(_store.Failure);
    }
}
