using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Memory;
using Harper.Core.Permissions;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Core.Wire.Data;

namespace Harper.Core.Operations.Writes;

/// <summary>
/// Collects the writes of one transaction while they are read. A transaction that exceeds its bounds is refused before all of it is in memory. The growing list
/// borrows its arrays from a pool, so that a request allocates a single array of exactly the right length.
/// </summary>
public sealed class WriteList(int maxRecords, long maxBytes, MemoryBudget? memory = null)
{
    /// <summary>The memory budget is asked once per so many writes or bytes, not for each write.</summary>
    private const int AskEvery = 1024, AskBytes = 256 << 10;

    /// <summary>The longest array that is borrowed. Of longer ones the pool would keep megabytes of each length for each thread.</summary>
    private const int PieceLength = 1024;

    private readonly TransactionBounds _bounds = new(maxRecords, maxBytes);
    private MemoryLease? _lease;
    private long _asked;

    /// <summary>Full pieces. They come before the one that is growing.</summary>
    private List<LocalWrite[]>? _full;
    private LocalWrite[] _growing = [];
    private int _growingCount;
    private ImmutableArray<LocalWrite> _writes;
    private long _onTheWire;
    private Dictionary<int, RecordKey>? _sentKeys;
    private HashSet<(TableName, RecordKey)>? _earlier;
    private int _earlierCount;
    private int _keyOrigins;

    /// <summary>The form that compiled programs call.</summary>
    public WriteList(int maxRecords, long maxBytes)
        : this(maxRecords, maxBytes, memory: null) { }

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Some keys are not allowed for new records, so that only existing records may be written under them.</summary>
    public bool HasOddKeys { get; internal set; }

    /// <inheritdoc cref="CommitRequest.Local.Holders"/>
    public Placement? Holders { get; set; }

    /// <inheritdoc cref="CommitRequest.Local.Lent"/>
    public CommitRequest.FillValues? Lent { get; set; }

    /// <inheritdoc cref="CommitRequest.Local.Steps"/>
    internal WriteSteps? Steps { get; set; }

    /// <inheritdoc cref="CommitRequest.Local.Name"/>
    internal Agreement.WriteName? Name { get; set; }

    /// <inheritdoc cref="CommitRequest.Local.Locks"/>
    internal Agreement.LockRequest? Locks { get; set; }

    /// <summary>Gives single records their keys in place of the table's own source.</summary>
    internal IKeySource? Keys { get; set; }

    /// <summary>Null: no value is taken for a computed or related attribute.</summary>
    internal IDerivedValues? Derived { get; set; }

    /// <summary>That of the writes that are added from now on.</summary>
    internal WriteSource Source { get; set; }

    /// <summary>The caller learns the key of the next write before the commit.</summary>
    internal bool TellsKey { get; set; }

    /// <summary>Records of several strict places may be written place by place, because the caller has not asked for one transaction.</summary>
    internal bool MaySplit { get; set; }

    /// <inheritdoc cref="CommitRequest.Local.Rights"/>
    internal Dictionary<TableName, RowRights>? Rights { get; set; }

    internal bool HasConditions { get; private set; }

    internal bool HasCountedKeys => (_keyOrigins & ~(1 << (int)KeyOrigin.Given)) != 0;

    /// <summary>A key that was counted may be one that another write of the list names.</summary>
    internal bool MixesKeys => (_keyOrigins & (1 << (int)KeyOrigin.Given)) != 0 && (_keyOrigins & (1 << (int)KeyOrigin.Counted)) != 0;

    public LocalWrite this[int index] =>
        !_writes.IsDefault ? _writes[index] : _full is null ? _growing[index]
        : index / PieceLength < _full.Count ? _full[index / PieceLength][index % PieceLength] : _growing[index % PieceLength];

    /// <summary>The form that compiled programs call.</summary>
    public void Add(in LocalWrite write) => Add(write, sentKey: default);

    /// <param name="sentKey">The key as the client sent it, if the key's declared type changed it.</param>
    public void Add(in LocalWrite write, RecordKey sentKey = default)
    {
        Bytes += write.Key.Length + write.Value.Values.Length;
        _onTheWire += MessageBounds.AtMost(write.Key, write.Value);
        if (_bounds.Refusal(Count + 1L, Bytes) is { } refusal) throw new OperationError(413, refusal);
        if (_onTheWire > MessageBounds.MaxMessageBytes)
            throw new OperationError(413, TransactionBounds.Refusal($"{MessageBounds.MaxMessageBytes / 1_000_000} MB with the names of its attributes"));
        if (memory is not null && (Count % AskEvery == AskEvery - 1 || Bytes - _asked > AskBytes)) Ask(memory);
        if (_growingCount == _growing.Length || _growingCount == PieceLength) Grow();
        if (sentKey.Length > 0) (_sentKeys ??= []).Add(Count, sentKey);
        _growing[_growingCount++] = write;
        if (Source != WriteSource.Client) _growing[_growingCount - 1] = write with { Source = Source };
        _keyOrigins |= 1 << (int)write.KeyOrigin;
        HasConditions |= write.Condition is not null;
        Count++;
    }

    /// <summary>Has the writer hold the writes to the rules by row of their caller. Called when the last one was added.</summary>
    internal WriteList HeldTo(RuleBinding? rules, Schema.DatabaseCatalog catalog)
    {
        if (rules is null || !rules.MayLimit(catalog)) return this;
        var last = default(TableName);
        for (var at = 0; at < Count; at++)
        {
            if (this[at].Table == last) continue;

            // A notification belongs to no row.
            if (this[at].Mode == WriteMode.Publish && this[at].Table == Schema.HiddenTables.Sequences) continue;

            // A SQL session applies the policy to its write intents, and no client can name their tables.
            if (Schema.HiddenTables.HoldsIntents(Schema.SchemaRow.SubjectOf(this[at].Table, this[at].Key))) continue;

            // An owner's transaction may have lifted FORCE for some statements, and its session has checked each of them.
            if (this[at].Table == Schema.HiddenTables.Schema && rules.OnUnknownTable(catalog) is null)
            {
                Rights = null;
                break;
            }

            var rights = catalog.Find(last = this[at].Table) is { } table ? rules.On(catalog, table) : rules.OnUnknownTable(catalog);
            if (rights is not null) (Rights ??= [])[last] = rights;
        }
        return this;
    }

    /// <summary>Some of the writes, as a transaction of their own. Their memory stays counted here.</summary>
    internal WriteList Part(List<int> writes)
    {
        var part = new WriteList(maxRecords, maxBytes) { Name = Name, Holders = Holders, MaySplit = MaySplit, Rights = Rights };
        foreach (var index in writes) part.Add(this[index], _sentKeys?.GetValueOrDefault(index) ?? default);
        return part;
    }

    /// <summary>Whether a write goes to a table of some kind. A run of writes to one table is looked up once.</summary>
    internal bool Names(Schema.DatabaseCatalog catalog, Func<Schema.TableDefinition, bool> isOfKind)
    {
        var last = default(TableName);
        for (var at = 0; at < Count; at++)
            if (this[at].Table is var name && name != last && catalog.Find(last = name) is { } table && isOfKind(table)) return true;
        return false;
    }

    /// <summary>Takes the newest write back, because it was refused and its transaction may go on.</summary>
    internal void RemoveLast()
    {
        _growing[--_growingCount] = default;
        Count--;
        _sentKeys?.Remove(Count);
    }

    /// <summary>Puts another write in the place of one. The committer must not have the list meanwhile.</summary>
    internal void Replace(int index, in LocalWrite write)
    {
        HasConditions |= write.Condition is not null;
        if (!_writes.IsDefault) ImmutableCollectionsMarshal.AsArray(_writes)![index] = write;
        else (_full is not null && index / PieceLength < _full.Count ? _full[index / PieceLength] : _growing)[index % PieceLength] = write;
    }

    /// <summary>Whether one of the first writes is to the same record as this one.</summary>
    internal bool HasAmongFirst(int count, in LocalWrite write)
    {
        for (_earlier ??= []; _earlierCount < count; _earlierCount++) _earlier.Add((this[_earlierCount].Table, this[_earlierCount].Key));
        return _earlier.Contains((write.Table, write.Key));
    }

    /// <summary>Sets when the record of the newest write expires, in milliseconds since 1970.</summary>
    public void ExpireLast(double at) => _growing[_growingCount - 1] = _growing[_growingCount - 1] with { ExpiresAt = at };

    /// <summary>Gives a write the time at which its record counts as created, if the write creates it.</summary>
    internal void KeepCreation(int index, double time)
    {
        ref var write = ref (_full is not null && index / PieceLength < _full.Count ? _full[index / PieceLength] : _growing)[index % PieceLength];
        if ((write.Slots & TimeSlots.Created) == 0) return;
        var values = MemoryMarshal.AsMemory(write.Value.Values).Span;
        if ((write.Slots & TimeSlots.CreatedIsDate) != 0) DateForm.WriteSlot(values[^DateForm.SlotBytes..], time);
        else NumberForm.WriteFloat(values[^NumberForm.MaxBytes..], time);
        write = write with { Slots = write.Slots | TimeSlots.CreatedIsGiven };
    }

    /// <summary>The key of a write as its client named it.</summary>
    public KeyName NameOf(int index) => new(this[index].Key, _sentKeys?.GetValueOrDefault(index) ?? default);

    /// <summary>Makes a commit request of the writes. After that, nothing can be added.</summary>
    public CommitRequest.Local ToRequest(string? user)
    {
        if (Count == 1 && _growing.Length == 1) _writes = ImmutableCollectionsMarshal.AsImmutableArray(_growing);
        else if (_writes.IsDefault)
        {
            var all = new LocalWrite[Count];
            var at = 0;
            foreach (var full in _full ?? [])
            {
                full.AsSpan(0, PieceLength).CopyTo(all.AsSpan(at));
                GiveBack(full, PieceLength);
                at += PieceLength;
            }

            _growing.AsSpan(0, _growingCount).CopyTo(all.AsSpan(at));
            GiveBack(_growing, _growingCount);
            (_full, _growing, _growingCount) = (null, [], 0);
            _writes = ImmutableCollectionsMarshal.AsImmutableArray(all);
        }

        return new(_writes, user)
        {
            Bytes = Bytes,
            SentKeys = _sentKeys,
            Holders = Holders,
            Lent = Lent,
            Steps = Steps,
            Name = Name,
            Locks = Locks,
            Rights = Rights,
        };
    }

    /// <summary>Returns the transaction's memory to the budget, once the transaction was committed, refused or given up.</summary>
    public void Release() => _lease?.Dispose();

    private void Ask(MemoryBudget budget)
    {
        _asked = Bytes;
        try
        {
            (_lease ??= new MemoryLease(budget)).Need(MemoryPlan.CostOf(Bytes, Count + 1));
        }
        catch
        {
            _lease!.Dispose();
            throw;
        }
    }

    private void Grow()
    {
        if (_growingCount == PieceLength)
        {
            (_full ??= []).Add(_growing);
            _growing = ArrayPool<LocalWrite>.Shared.Rent(PieceLength);
            _growingCount = 0;
            return;
        }

        // Many transactions have a single write. Its array is not borrowed, and goes into the request as it is.
        var larger = _growingCount == 0 ? new LocalWrite[1] : ArrayPool<LocalWrite>.Shared.Rent(Math.Max(16, _growingCount * 2));
        _growing.AsSpan(0, _growingCount).CopyTo(larger);
        GiveBack(_growing, _growingCount);
        _growing = larger;
    }

    /// <summary>Clears an array before it goes back to the pool. Otherwise its records would stay in memory as long as the pool.</summary>
    private static void GiveBack(LocalWrite[] array, int used)
    {
        if (array.Length <= 1) return;
        array.AsSpan(0, used).Clear();
        ArrayPool<LocalWrite>.Shared.Return(array);
    }
}
