using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Memory;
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

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Some keys are not allowed for new records, so that only existing records may be written under them.</summary>
    public bool HasOddKeys { get; internal set; }

    /// <inheritdoc cref="CommitRequest.Local.Holders"/>
    public Placement? Holders { get; set; }

    /// <inheritdoc cref="CommitRequest.Local.Lent"/>
    public CommitRequest.FillValues? Lent { get; set; }

    public LocalWrite this[int index] =>
        !_writes.IsDefault ? _writes[index] : _full is null ? _growing[index]
        : index / PieceLength < _full.Count ? _full[index / PieceLength][index % PieceLength] : _growing[index % PieceLength];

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
        Count++;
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
        if (Count == 1) _writes = ImmutableCollectionsMarshal.AsImmutableArray(_growing);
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

        return new CommitRequest.Local(_writes, user) { Bytes = Bytes, SentKeys = _sentKeys, Holders = Holders, Lent = Lent };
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
