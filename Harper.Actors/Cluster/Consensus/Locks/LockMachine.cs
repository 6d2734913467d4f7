using System.Diagnostics;
using Harper.Core.Consensus;
using Harper.Core.Identity;

namespace Harper.Actors.Consensus;

/// <summary>
/// The named locks. A request is a <see cref="LockCommand"/>, or empty for the list. Time is measured with a clock that nobody sets, from the moment at which
/// this node applied a grant: so a lock may last longer than its limit, after a restart, but never shorter.
/// </summary>
internal sealed class LockMachine : IAgreedMachine
{
    private const int MostSweptAtOnce = 10_000;

    private readonly Lock _lock = new();
    private readonly LockTable _table = new();

    /// <summary>Where the outcomes go for which requests wait here, by the id in their entries.</summary>
    private readonly Dictionary<Guid, LockOutcome> _outcomes = [];

    private static long NowMs => (long)Stopwatch.GetElapsedTime(0).TotalMilliseconds;

    public static LockOutcome ReadOutcome(ReadOnlyMemory<byte> answer)
    {
        var from = new Unpacker(answer);
        return new LockOutcome(from.Flag(), from.Flag() ? ReadLock(from) : null);
    }

    /// <summary>In an answer, the time of a lock counts from the moment of the answer.</summary>
    public static HeldLock ReadLock(Unpacker from) => HeldLock.Read(from, 0) with { SeenAtMs = from.Long() };

    public async Task<ReadOnlyMemory<byte>> AnswerAsync(ILeadership lead, NodeName asker, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (request.IsEmpty)
        {
            await TendAsync(lead).ConfigureAwait(false);
            await lead.ConfirmAsync().ConfigureAwait(false);
            lock (_lock) return new Packer().List(_table.All, WriteLock).Packed;
        }

        lead.NoteWork(asker);
        var command = LockCommand.Read(new Unpacker(request));
        // Those who wait for a lock ask again and again, which must not fill the log.
        if (command.Verb == LockVerb.Acquire && Running(command.Name) is not null)
        {
            await lead.ConfirmAsync().ConfigureAwait(false);
            if (Running(command.Name) is { } held) return WriteOutcome(new LockOutcome(false, held));
        }

        var id = Guid.NewGuid();
        lock (_lock)
        {
            if (_table.Find(command.Name) is { } held && held.LeftMs(NowMs) <= 0) command = command with { RunOut = [(held.Name, held.Since)] };
            _outcomes[id] = default;
        }

        try
        {
            await lead.AppendAsync(AgreedTopic.Locks, command.Write(new Packer().Id(id)).Packed).ConfigureAwait(false);
            lock (_lock) return WriteOutcome(_outcomes[id]);
        }
        finally
        {
            lock (_lock) _outcomes.Remove(id);
        }
    }

    /// <summary>Ends the locks that have run out, which would otherwise stay in memory and begin anew at a restart.</summary>
    public Task TendAsync(ILeadership lead)
    {
        var now = NowMs;
        List<(string, long)> runOut;
        lock (_lock) runOut = [.. _table.All.Where(held => held.LeftMs(now) <= 0).Take(MostSweptAtOnce).Select(held => (held.Name, held.Since))];
        if (runOut.Count == 0) return Task.CompletedTask;
        var sweep = new LockCommand(LockVerb.Sweep, "", default, "", 0) { RunOut = runOut };
        return lead.AppendAsync(AgreedTopic.Locks, sweep.Write(new Packer().Id(default)).Packed);
    }

    public ValueTask ApplyAsync(IReadOnlyList<AgreedEntry> entries, CancellationToken cancellation)
    {
        lock (_lock)
        {
            foreach (var entry in entries)
            {
                var from = new Unpacker(entry.Bytes);
                var id = from.Id();
                var outcome = _table.Apply(LockCommand.Read(from), entry.Index, NowMs);
                if (_outcomes.ContainsKey(id)) _outcomes[id] = outcome;
            }
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask<ReadOnlyMemory<byte>> SnapshotAsync(CancellationToken cancellation)
    {
        lock (_lock) return new(_table.Save());
    }

    public ValueTask RestoreAsync(ReadOnlyMemory<byte> snapshot, CancellationToken cancellation)
    {
        lock (_lock) _table.Restore(snapshot, NowMs);
        return ValueTask.CompletedTask;
    }

    private static Packer WriteLock(Packer to, HeldLock held) => held.Write(to).Long(held.SeenAtMs - NowMs);

    private static ReadOnlyMemory<byte> WriteOutcome(LockOutcome outcome)
    {
        var to = new Packer().Flag(outcome.Done).Flag(outcome.Lock is not null);
        return (outcome.Lock is { } held ? WriteLock(to, held) : to).Packed;
    }

    private HeldLock? Running(string name)
    {
        lock (_lock) return _table.Find(name) is { } held && held.LeftMs(NowMs) > 0 ? held : null;
    }
}
