using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Harper.Core.Identity;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Agreement;

/// <summary>The numbers travel.</summary>
internal enum LockStep : byte
{
    /// <summary>Asks for the last decision, and whether the wanted locks are free. An older leader ignores them.</summary>
    Read,

    /// <summary>Renews the locks that the request names, and frees the session's others.</summary>
    Keep,

    /// <summary>The same, and adds the wanted locks as one batch of the transaction.</summary>
    Take,

    /// <summary>The same, but the wanted locks outlast the transaction.</summary>
    TakeForSession,

    /// <summary>Tells a new leader what the one before had granted.</summary>
    Reclaim,

    /// <summary>Comes with writes, which count only if the locks are still held.</summary>
    Write,

    /// <summary>The same, and the locks of the transaction end with these writes.</summary>
    Commit,
}

/// <summary>What happens if another holds a wanted lock. The numbers travel.</summary>
internal enum LockWait : byte
{
    Wait,
    Refuse,
    Skip,
}

/// <summary>
/// What a session of SQL tells the leader of its locks (ADR 36). It states all that the session still holds, so a request that was lost needs no repair.
/// </summary>
internal sealed record LockRequest(LockStep Step)
{
    private const byte CreditFlag = 1, CountersFlag = 2, OptimisticFlag = 4, UncheckedFlag = 8, DrawFlag = 16, RowFlag = 32, SupersedesFlag = 64;
    private const byte LeaseFlag = 128;

    public Guid Session { get; set; }

    /// <summary>Rises with each request of the session. One that goes on waiting keeps its number.</summary>
    public long Number { get; set; }

    /// <summary>That of the leader which has granted the session's locks.</summary>
    public long Term { get; set; }

    /// <summary>How many batches of the transaction are still held. A rollback to a savepoint makes it less.</summary>
    public int Depth { get; set; }

    public ImmutableArray<WantedLock> OfSession { get; set; } = [];

    public ImmutableArray<WantedLock> Wanted { get; init; } = [];

    public LockWait Wait { get; init; }

    /// <summary>For <see cref="LockWait.Skip"/>: the wanted locks come in groups of this size, and so many of the free groups are taken.</summary>
    public (int Size, int Most) Groups { get; init; }

    /// <summary>For <see cref="LockStep.Reclaim"/>: the batches themselves. Otherwise the last ones, which were taken on credit.</summary>
    public ImmutableArray<ImmutableArray<WantedLock>> Batches { get; set; } = [];

    /// <summary>Asks for <see cref="LockKind.Credit"/> until the next request. An older leader passes over this.</summary>
    public bool WantsCredit { get; set; }

    /// <summary>For <see cref="LockStep.Read"/>: the stored counters of sequences must be exact. Those of an older leader always are.</summary>
    public bool WantsCounters { get; init; }

    /// <summary>The session has not taken the locks that the constraints of its writes need, so the leader checks that they are free.</summary>
    public bool IsOptimistic { get; init; }

    /// <summary>The tables written under <c>session_replication_role = replica</c>, whose foreign keys the leader must not check.</summary>
    public ImmutableArray<string> UncheckedTables { get; init; } = [];

    /// <summary>For <see cref="LockStep.Take"/>: values to draw once the locks are granted. An older leader ignores it.</summary>
    public SequenceDraw? Draw { get; init; }

    /// <summary>The statement reads only the rows that it locks, so the grant need only name their version. An older leader ignores it.</summary>
    public bool ReadsOnlyLockedRows { get; init; }

    /// <summary>For writes with DDL: their <see cref="SupersededVersion"/>. An older leader ignores it.</summary>
    public double Supersedes { get; init; }

    /// <summary>For <see cref="LockStep.Read"/>: asks for a short read lease on these tables. An older leader ignores it.</summary>
    public ImmutableArray<TableName> TablesToLease { get; init; } = [];

    public bool HoldsAny => Depth > 0 || !OfSession.IsEmpty;

    public bool HasWrites => Step is LockStep.Write or LockStep.Commit;

    /// <summary>The locks that the leader would grant.</summary>
    public IEnumerable<WantedLock> Claimed => Wanted.Concat(Batches.SelectMany(batch => batch));

    public void WriteTo(ByteBuilder to)
    {
        to.Byte((byte)Step).Guid(Session).Number(Number).Number(Term).Number(Depth).Byte((byte)Wait).Number(Groups.Size).Number(Groups.Most);
        Write(to, OfSession);
        Write(to, Wanted);
        to.Number(Batches.Length);
        foreach (var batch in Batches) Write(to, batch);
        var flags = (WantsCredit ? CreditFlag : 0) | (WantsCounters ? CountersFlag : 0) | (IsOptimistic ? OptimisticFlag : 0)
            | (UncheckedTables.IsEmpty ? 0 : UncheckedFlag) | (Draw is null ? 0 : DrawFlag) | (ReadsOnlyLockedRows ? RowFlag : 0)
            | (Supersedes > 0 ? SupersedesFlag : 0) | (TablesToLease.IsEmpty ? 0 : LeaseFlag);
        if (flags != 0) to.Byte((byte)flags);
        if (!UncheckedTables.IsEmpty) WriteNames(to, UncheckedTables);
        Draw?.WriteTo(to);
        if (Supersedes > 0) to.Double(Supersedes);
        if (!TablesToLease.IsEmpty) WriteNames(to, ImmutableArray.CreateRange(TablesToLease, static table => table.Value));
    }

    public static LockRequest Read(ref ByteParser parser)
    {
        var step = (LockStep)parser.Index((int)LockStep.Commit + 1);
        var (session, number, term, depth) = (parser.Guid(), parser.Number(), parser.Number(), parser.Index(int.MaxValue));
        var (wait, groups) = ((LockWait)parser.Byte(), (parser.Index(int.MaxValue), parser.Index(int.MaxValue)));
        var (ofSession, wanted) = (ReadLocks(ref parser), ReadLocks(ref parser));
        var batches = parser.Count() is > 0 and var count ? new ImmutableArray<WantedLock>[count] : [];
        foreach (ref var batch in batches.AsSpan()) batch = ReadLocks(ref parser);
        var flags = parser.Left > 0 ? parser.Byte() : 0;
        return new LockRequest(step)
        {
            Session = session,
            Number = number,
            Term = term,
            Depth = depth,
            Wait = wait,
            Groups = groups,
            OfSession = ofSession,
            Wanted = wanted,
            Batches = ImmutableCollectionsMarshal.AsImmutableArray(batches),
            ReadsOnlyLockedRows = (flags & RowFlag) != 0,
            WantsCredit = (flags & CreditFlag) != 0,
            WantsCounters = (flags & CountersFlag) != 0,
            IsOptimistic = (flags & OptimisticFlag) != 0,
            UncheckedTables = (flags & UncheckedFlag) == 0 ? [] : ReadNames(ref parser),
            Draw = (flags & DrawFlag) == 0 ? null : SequenceDraw.Read(ref parser),
            Supersedes = (flags & SupersedesFlag) == 0 ? 0 : parser.Double(),
            TablesToLease = (flags & LeaseFlag) == 0 ? [] : ImmutableArray.CreateRange(ReadNames(ref parser), static name => new TableName(name)),
        };
    }

    private static void WriteNames(ByteBuilder to, ImmutableArray<string> names)
    {
        to.Number(names.Length);
        foreach (var name in names) to.Text(name);
    }

    private static ImmutableArray<string> ReadNames(ref ByteParser parser)
    {
        var names = new string[parser.Count()];
        foreach (ref var name in names.AsSpan()) name = parser.Name();
        return ImmutableCollectionsMarshal.AsImmutableArray(names);
    }

    /// <summary>A run of locks in one table names it once.</summary>
    private static void Write(ByteBuilder to, ImmutableArray<WantedLock> locks)
    {
        to.Number(locks.Length);
        LockName? last = null;
        foreach (var (name, mode) in locks)
        {
            if (name.OfItsTable == last) to.Text(null);
            else to.Text(name.Database.Value).Text(name.Table);
            to.Byte((byte)name.Kind).Number((long)name.Item).Byte((byte)mode);
            last = name.OfItsTable;
        }
    }

    private static ImmutableArray<WantedLock> ReadLocks(ref ByteParser parser)
    {
        var locks = parser.Count() is > 0 and var count ? new WantedLock[count] : [];
        var (database, table) = (DatabaseName.Data, "");
        foreach (ref var one in locks.AsSpan())
        {
            if (parser.Text() is { } other) (database, table) = (new DatabaseName(other), parser.Name());
            var name = new LockName(database, table, (LockKind)parser.Byte(), (ulong)parser.Number());
            one = new WantedLock(name, (LockMode)parser.Index((int)LockMode.AccessExclusive + 1));
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(locks);
    }
}
