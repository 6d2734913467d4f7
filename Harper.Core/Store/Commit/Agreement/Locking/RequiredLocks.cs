using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Core.Agreement;

/// <summary>Why a write needs a lock. This decides what a concurrent change of the locked row means for the write.</summary>
internal enum LockPurpose
{
    TableOrValue,
    Insert,

    /// <summary>The statement updates or deletes the row.</summary>
    Change,

    /// <summary>The action of a foreign key updates or deletes the row.</summary>
    Action,

    /// <summary>The row has a key or a unique value that the write wants.</summary>
    Conflict,

    /// <summary>A written row references the row.</summary>
    Parent,

    /// <summary>The row references a key that the write removes.</summary>
    Child,
}

/// <param name="IsModified">The locked row is updated or deleted, and not only locked.</param>
internal readonly record struct RequiredLock(WantedLock Wanted, TableDefinition Table, LockPurpose Purpose, bool IsModified = false)
{
    public WantedLock[] Locks => IsModified ? [Wanted, Wanted.WriteIntent(LockMode.Exclusive)] : [Wanted];
}

/// <summary>A search for rows that a constraint check has made.</summary>
internal readonly record struct RowSearch(TableDefinition Table, Func<RowSpace, IEnumerable<RecordKey>> Find)
{
    /// <summary>Null for a unique attribute of a schema file.</summary>
    public (RowLookup Lookup, ReadOnlyMemory<byte>[] Values)? Sought { get; private init; }

    /// <summary>The write gives a row this unique value, and locks it.</summary>
    public bool IsOfLockedValue { get; init; }

    public static RowSearch Of(TableDefinition table, RowLookup lookup, ReadOnlyMemory<byte>[] values) =>
        new(table, rows => rows.Find(table, lookup, values).Select(row => row.Key)) { Sought = (lookup, values) };
}

/// <summary>
/// Collects the locks of a write while its constraints are checked. SQL sessions and the leader both use it, so all writers need the
/// same locks (ADR 36).
/// </summary>
internal sealed class RequiredLocks(DatabaseName database)
{
    /// <summary>A statement with more conflicts locks the whole table.</summary>
    private const int MaxConflicts = 100_000;

    /// <summary>Comparing this many locks costs less than hashing them.</summary>
    private const int MaxScanned = 8;

    private Dictionary<LockName, int>? _positions;

    public DatabaseName Database => database;

    /// <summary>The locks to hold until the commit, in the order in which PostgreSQL would wait for them.</summary>
    public List<RequiredLock> Held { get; } = new(2);

    /// <summary>Set by whoever has taken all of <see cref="Held"/>, and cleared when that grows.</summary>
    public bool AreTaken { get; set; }

    /// <summary>The write intents of conflicting rows. The write waits until they are free, but does not keep them.</summary>
    public List<RequiredLock> Conflicts { get; } = [];

    /// <summary>The keys of the conflicting rows, or null if there were too many to keep.</summary>
    public List<RecordKey>? ConflictKeys => Conflicts.Count == MaxConflicts ? null : Conflicts.ConvertAll(one => one.Wanted.Key);

    /// <summary>The lookups whose result a concurrent insert or update could have changed.</summary>
    public List<RowSearch> Lookups { get; } = [];

    /// <summary><see cref="Held"/> as the leader is asked for them, with the write intents.</summary>
    public ImmutableArray<WantedLock> ToRequest()
    {
        var wanted = new WantedLock[Held.Count + Held.Count(one => one.IsModified)];
        var place = 0;
        foreach (var one in Held)
        {
            wanted[place++] = one.Wanted;
            if (one.IsModified) wanted[place++] = one.Wanted.WriteIntent(LockMode.Exclusive);
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(wanted);
    }

    /// <summary>Prepares it for another write. Returns false if it has grown too large to keep.</summary>
    public bool TryClear()
    {
        if (Held.Count > MaxScanned || Conflicts.Count + Lookups.Count > MaxScanned) return false;
        Held.Clear();
        Conflicts.Clear();
        Lookups.Clear();
        AreTaken = false;
        return true;
    }

    public void AddWrite(TableDefinition table, in LocalWrite write)
    {
        AddTable(table, LockMode.RowExclusive);
        if (write.KeyOrigin != KeyOrigin.Given || write.HasRandomKey) return;
        var purpose = write.Mode == WriteMode.Insert ? LockPurpose.Insert : LockPurpose.Change;
        AddRow(table, write.Key, write.Mode == WriteMode.Update ? LockMode.ForNoKeyUpdate : LockMode.ForUpdate, purpose);
    }

    public void AddRow(TableDefinition table, RecordKey key, LockMode mode, LockPurpose purpose)
    {
        // The lookup, the write and the constraints each name the row.
        if (Held is [.., { IsModified: true, Wanted: var last }] && last.Mode >= mode && last.Name.Table == table.Name.Value && last.Key == key) return;
        AddTable(table, mode == LockMode.ForKeyShare ? LockMode.RowShare : LockMode.RowExclusive);
        Add(new RequiredLock(RowLock(table, key, mode), table, purpose, purpose is LockPurpose.Change or LockPurpose.Action));
    }

    /// <summary>Adds a unique value that was found to be free.</summary>
    /// <param name="search">Finds the rows that have it.</param>
    public void AddValue(TableDefinition table, string constraint, RecordKey value, RowSearch search)
    {
        AddTable(table, LockMode.RowExclusive);
        var wanted = WantedLock.OfValue(database, table.Name, constraint, value.Span);
        if (PositionOf(wanted.Name) < 0) Lookups.Add(search with { IsOfLockedValue = true });
        Add(new RequiredLock(wanted, table, LockPurpose.TableOrValue));
    }

    /// <summary>The same for a unique attribute of a schema file.</summary>
    public void AddValue(TableDefinition table, AttributeDefinition attribute, RecordKey value) =>
        AddValue(table, attribute.Name, value, new RowSearch(table, rows => rows.FindIndexed(table, attribute, value)));

    public void AddConflict(TableDefinition table, RecordKey key)
    {
        var isFull = Conflicts.Count == MaxConflicts;
        AddTable(table, isFull ? LockMode.Exclusive : LockMode.RowExclusive);
        if (isFull) return;
        Conflicts.Add(new RequiredLock(RowLock(table, key, LockMode.ForUpdate).WriteIntent(LockMode.Share), table, LockPurpose.Conflict));
    }

    /// <summary>The key is copied, because it may belong to a cursor.</summary>
    private WantedLock RowLock(TableDefinition table, RecordKey key, LockMode mode) =>
        WantedLock.OfRow(database, table.Name, new RecordKey(key.Span.ToArray()), mode);

    private void AddTable(TableDefinition table, LockMode mode) =>
        Add(new RequiredLock(WantedLock.OfTable(database, table.Name, mode), table, LockPurpose.TableOrValue));

    private int PositionOf(LockName name)
    {
        if (Held.Count > MaxScanned)
            return (_positions ??= Held.Index().ToDictionary(one => one.Item.Wanted.Name, one => one.Index)).GetValueOrDefault(name, -1);
        var position = Held.Count - 1;
        while (position >= 0 && Held[position].Wanted.Name != name) position--;
        return position;
    }

    /// <summary>Each lock is requested once in its strongest mode, because an upgrade can deadlock.</summary>
    private void Add(RequiredLock added)
    {
        var position = PositionOf(added.Wanted.Name);
        if (position < 0)
        {
            _positions?.Add(added.Wanted.Name, Held.Count);
            Held.Add(added);
            AreTaken = false;
            return;
        }

        var known = Held[position];
        if (known.Wanted.Mode >= added.Wanted.Mode && (known.IsModified || !added.IsModified)) return;
        AreTaken = false;
        Held[position] = known with
        {
            Wanted = added.Wanted.Mode > known.Wanted.Mode ? added.Wanted : known.Wanted,
            IsModified = known.IsModified || added.IsModified,
        };
    }
}
