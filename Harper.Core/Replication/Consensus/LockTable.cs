namespace Harper.Core.Consensus;

internal enum LockVerb : byte
{
    /// <summary>Only ends the locks that have run out.</summary>
    Sweep,
    Acquire,
    Renew,
    Release,
}

/// <param name="Fence">The index of the entry that granted the lock.</param>
/// <param name="Since">The index of the entry from which its time runs.</param>
/// <param name="SeenAtMs">When this node applied that entry, by a clock that only runs forward. That is never before the holder asked.</param>
internal sealed record HeldLock(string Name, Guid Token, string Holder, long TtlMs, long Fence, long Since, long SeenAtMs)
{
    public long LeftMs(long nowMs) => SeenAtMs + TtlMs - nowMs;

    public static HeldLock Read(Unpacker from, long nowMs) => new(from.Text(), from.Id(), from.Text(), from.Long(), from.Long(), from.Long(), nowMs);

    public Packer Write(Packer to) => to.Text(Name).Id(Token).Text(Holder).Long(TtlMs).Long(Fence).Long(Since);
}

/// <param name="TtlMs">0 in a renewal: as long as before.</param>
internal sealed record LockCommand(LockVerb Verb, string Name, Guid Token, string Holder, long TtlMs)
{
    /// <summary>The locks whose time the leader saw run out. No clock takes part in applying an entry, so all nodes come to the same table.</summary>
    public IReadOnlyCollection<(string Name, long Since)> RunOut { get; init; } = [];

    public static LockCommand Read(Unpacker from) =>
        new((LockVerb)from.Byte(), from.Text(), from.Id(), from.Text(), from.Long()) { RunOut = from.List(each => (each.Text(), each.Long())) };

    public Packer Write(Packer to) =>
        to.Byte((byte)Verb).Text(Name).Id(Token).Text(Holder).Long(TtlMs).List(RunOut, (each, ended) => each.Text(ended.Name).Long(ended.Since));
}

/// <param name="Lock">The lock that the command is about, whoever holds it; null: nobody does.</param>
internal readonly record struct LockOutcome(bool Done, HeldLock? Lock);

/// <summary>The named locks of a cluster. One thread at a time may use it.</summary>
internal sealed class LockTable
{
    public const int MaxLocks = 100_000;

    private readonly Dictionary<string, HeldLock> _held = new(StringComparer.Ordinal);

    public IReadOnlyCollection<HeldLock> All => _held.Values;

    public HeldLock? Find(string name) => _held.GetValueOrDefault(name);

    public LockOutcome Apply(LockCommand command, long index, long nowMs)
    {
        foreach (var (name, since) in command.RunOut)
            if (Find(name)?.Since == since) _held.Remove(name);
        var held = Find(command.Name);
        switch (command.Verb)
        {
            case LockVerb.Acquire when held is null && _held.Count < MaxLocks:
                return new(true, _held[command.Name] = new HeldLock(command.Name, command.Token, command.Holder, command.TtlMs, index, index, nowMs));
            case LockVerb.Renew when held?.Token == command.Token:
                return new(true, _held[command.Name] = held with { TtlMs = command.TtlMs > 0 ? command.TtlMs : held.TtlMs, Since = index, SeenAtMs = nowMs });
            case LockVerb.Release when held?.Token == command.Token:
                return new(_held.Remove(command.Name), held);
            default:
                return new(false, held);
        }
    }

    public ReadOnlyMemory<byte> Save() => new Packer().List(All, (to, held) => held.Write(to)).Packed;

    public void Restore(ReadOnlyMemory<byte> saved, long nowMs)
    {
        _held.Clear();
        foreach (var held in new Unpacker(saved).List(from => HeldLock.Read(from, nowMs))) _held[held.Name] = held;
    }
}
