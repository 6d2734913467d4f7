using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Agreement;

/// <summary>The numbers travel.</summary>
internal enum LockKind : byte
{
    Table,
    Row,

    /// <summary>A value of a unique constraint, whichever row gets it.</summary>
    Value,

    /// <summary>The right to commit to a table. Unlike the table itself, a writer needs it only while its commit is under way.</summary>
    Commits,

    /// <summary>An advisory lock on one number.</summary>
    Number,

    /// <summary>An advisory lock on two numbers.</summary>
    Pair,

    /// <summary>The right to take the locks of a writer on tables first, and to tell the leader later. Only the leader names it, so it never travels.</summary>
    Credit,

    /// <summary>Held beside a row's lock by its updater or deleter. A conflicting insert waits for this, but not for FOR UPDATE.</summary>
    WriteIntent,
}

/// <param name="Table">Empty for an advisory lock.</param>
/// <param name="Item">The hash of a key or a value, or the number of an advisory lock. Two keys with one hash only wait for each other.</param>
internal readonly record struct LockName(DatabaseName Database, string Table, LockKind Kind, ulong Item)
{
    public LockName OfItsTable => this with { Kind = LockKind.Table, Item = 0 };

    /// <summary>A lock is hashed many times, and its database hardly ever tells two apart.</summary>
    public override int GetHashCode() => HashCode.Combine(Table, Kind, Item);
}

/// <summary>A lock in one of its modes.</summary>
internal readonly record struct WantedLock(LockName Name, LockMode Mode)
{
    /// <summary>The key of a locked row. It does not travel.</summary>
    public RecordKey Key { get; private init; }

    /// <summary>Whether it is the lock that every writer has on its table.</summary>
    public bool IsOfWriter => this is { Name.Kind: LockKind.Table, Mode: LockMode.RowExclusive };

    public bool StopsWriters => Name.Kind == LockKind.Table && Mode.Excludes(LockMode.RowExclusive);

    /// <summary>The name includes a hash of the key.</summary>
    public override int GetHashCode() => Name.GetHashCode() + (int)Mode;

    /// <summary>The write intent of the row that this lock is on.</summary>
    public WantedLock WriteIntent(LockMode mode) => this with { Name = Name with { Kind = LockKind.WriteIntent }, Mode = mode };

    public static WantedLock OfCredit(DatabaseName database, LockMode mode) => new(new(database, "", LockKind.Credit, 0), mode);

    public static WantedLock OfTable(DatabaseName database, TableName table, LockMode mode) => new(new(database, table.Value, LockKind.Table, 0), mode);

    public static WantedLock OfCommits(DatabaseName database, TableName table, LockMode mode) => new(new(database, table.Value, LockKind.Commits, 0), mode);

    /// <summary>The lock on which other writers wait for the owner of write intents (ADR 46).</summary>
    public static WantedLock OfIntents(DatabaseName database, TableName intents, bool isOwner) =>
        OfCommits(database, intents, isOwner ? LockMode.Exclusive : LockMode.RowShare);

    public static WantedLock OfRow(DatabaseName database, TableName table, RecordKey key, LockMode mode) =>
        new(new(database, table.Value, LockKind.Row, StableHash.Of(key.Span)), mode) { Key = key };

    public static WantedLock OfValue(DatabaseName database, TableName table, string constraint, ReadOnlySpan<byte> value) =>
        new(new(database, table.Value, LockKind.Value, StableHash.Mix(StableHash.Of(constraint)) ^ StableHash.Of(value)), LockMode.Exclusive);

    /// <summary>What a writer holds until it commits: its tables, and the rows that another can know of.</summary>
    public static IEnumerable<WantedLock> ToWrite(DatabaseName database, IEnumerable<LocalWrite> writes)
    {
        TableName? last = null;
        TableName table = default;
        foreach (var write in writes.Where(IsChange))
        {
            if (write.Table != last)
            {
                table = HiddenTables.HoldsIntents(write.Table) ? HiddenTables.TargetOf(write.Table) : write.Table;
                yield return OfTable(database, table, LockMode.RowExclusive);
            }

            last = write.Table;
            if (write.KeyOrigin != KeyOrigin.Given || write.HasRandomKey) continue;
            var mode = write.Mode is WriteMode.Insert or WriteMode.Delete ? LockMode.ForUpdate : LockMode.ForNoKeyUpdate;
            yield return OfRow(database, table, write.Key, mode);
        }
    }

    /// <summary>The same with the right to commit. That comes last, so that nobody waits for a row while holding it.</summary>
    public static IEnumerable<WantedLock> ToCommit(DatabaseName database, IReadOnlyCollection<LocalWrite> writes) => ToWrite(database, writes).Concat(
        CommittedTables(writes).Distinct().OrderBy(table => table.Value, StringComparer.Ordinal)
            .Select(table => OfCommits(database, table, LockMode.RowExclusive)));

    /// <summary>Most writes are for the table of the one before, which is cheaper to compare than to hash.</summary>
    private static IEnumerable<TableName> CommittedTables(IEnumerable<LocalWrite> writes)
    {
        TableName last = default;
        foreach (var write in writes)
            if (IsChange(write) && CommittedTable(write) is var table && table != last) yield return last = table;
    }

    /// <summary>The declaration of an intent table commits rows of its target.</summary>
    private static TableName CommittedTable(LocalWrite write) =>
        SchemaRow.SubjectOf(write.Table, write.Key) is var subject && subject != write.Table && HiddenTables.HoldsIntents(subject)
            ? HiddenTables.TargetOf(subject) : write.Table;

    private static bool IsChange(LocalWrite write) => write.Mode is not (WriteMode.Check or WriteMode.Publish);
}
