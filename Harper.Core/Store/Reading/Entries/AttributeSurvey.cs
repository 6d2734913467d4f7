using System.Buffers.Binary;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Values;

namespace Harper.Core.Reading;

/// <summary>The kinds of values that an attribute has.</summary>
[Flags]
internal enum ValueKinds
{
    None = 0,
    Numbers = 1,
    Dates = 2,
    Texts = 4,
    Booleans = 8,
    Missing = 16,

    /// <summary>Values of <see cref="SortPlace.Other"/>.</summary>
    Others = 32,

    /// <summary>Lists, and single values that their entry does not give back as they are, or does not order rightly.</summary>
    Unsure = 64,

    /// <summary>Some record has a time of expiry.</summary>
    Expiring = 128,
}

/// <summary>
/// What an index does not say of its attribute: which kinds of values it has, and which records have no single value. A scan learns that from the rows, and
/// the committer adds the old and the new form of each row before it writes them. So it covers every snapshot from <see cref="Since"/> on, and may say too much
/// but never too little. A complete one is stored with the next commit. Safe for any thread.
/// </summary>
/// <param name="keepsKeys">False: it learns only the kinds.</param>
internal sealed class AttributeSurvey(AttributeDefinition attribute, bool keepsKeys = true)
{
    public const int MaxOddKeys = 4096;

    /// <summary>Texts that begin with the same so many bytes may share their place in an index.</summary>
    public const int SureTextBytes = 250;

    private const int MaxOddBytes = 256 << 10;

    private readonly Lock _lock = new();
    private OrderedDictionary<RecordKey, bool>? _odd = keepsKeys ? [] : null;
    private int _oddBytes;
    private int _kinds;
    private int _isTaken;
    private volatile bool _isComplete;

    public AttributeDefinition Attribute => attribute;

    /// <summary>The last commit that may have changed rows without telling this survey.</summary>
    public required long Since { get; init; }

    public bool IsComplete => _isComplete;

    /// <summary>The least key after the last row that a scan has looked at. Only the scan that has taken the survey uses it.</summary>
    public byte[]? Reached { get; private set; }

    /// <summary>A row was changed or deleted since, so it may say too much.</summary>
    public bool HasChanged { get; set; }

    /// <summary>The microseconds that searches have lost since, because of what it says.</summary>
    public double Lost { get; set; }

    public ValueKinds Kinds => (ValueKinds)Volatile.Read(ref _kinds);

    /// <summary>Each record has at most one entry, which lies where its value belongs in a sort.</summary>
    public bool IsPlain => !Has(ValueKinds.Unsure);

    /// <summary>An entry gives back its value. A date and a number have the same entry.</summary>
    public bool IsReadable => IsPlain && !(Has(ValueKinds.Numbers) && Has(ValueKinds.Dates));

    public bool Has(ValueKinds kinds) => (Kinds & kinds) != 0;

    public bool IsOf(AttributeDefinition other) => attribute.Id == other.Id && attribute.Name == other.Name;

    public bool IsOf(TableDefinition table) => table.Find(attribute.Name)?.Id == attribute.Id;

    /// <summary>Only plans over an index use the keys. Those of a table that is not whole on this node may have to leave it.</summary>
    public static bool NeedsKeys(AttributeDefinition attribute, TableDefinition table) =>
        (attribute.Indexed || attribute.IsPrimaryKey) && table.Allows(TableFeature.IndexAlone);

    /// <summary>A stored survey may be old, so it counts as changed, and is made anew if it costs searches much.</summary>
    public static AttributeSurvey Restored(AttributeDefinition attribute, ValueKinds kinds, List<RecordKey>? odd) => new(attribute)
    {
        Since = 0,
        HasChanged = true,
        _isComplete = true,
        _kinds = (int)kinds,
        _odd = odd is null ? null : new(odd.Select(key => KeyValuePair.Create(key, true))),
        _oddBytes = odd?.Sum(key => key.Length) ?? 0,
    };

    /// <summary>The writer asks this of nearly every value, and most need no reader.</summary>
    public static ValueKinds KindOf(ReadOnlySpan<byte> value) => value.IsEmpty ? ValueKinds.Missing : value[0] switch
    {
        < Token.FirstInlineRecord or Token.UInt8 or Token.UInt16 or Token.UInt32 => ValueKinds.Numbers,
        >= Token.FixText and < Token.Null when value.Length == 1 + (value[0] & 0x1F) && IsSure(value[1..]) => ValueKinds.Texts,
        Token.Text8 when value.Length > 1 && value.Length == 2 + value[1] => IsSure(value[2..]) ? ValueKinds.Texts : ValueKinds.Texts | ValueKinds.Unsure,
        Token.Float64 when value.Length == 9 && double.IsNormal(BinaryPrimitives.ReadDoubleBigEndian(value[1..])) => ValueKinds.Numbers,
        Token.False or Token.True => ValueKinds.Booleans,
        Token.Null => ValueKinds.Missing,
        _ => KindByReader(value),
    };

    private static ValueKinds KindByReader(ReadOnlySpan<byte> value)
    {
        var reader = new ValueReader(value);
        return (SortPlaces.Of(value), reader.Kind) switch
        {
            (SortPlace.Missing, _) => ValueKinds.Missing,
            (SortPlace.Other, ValueKind.Array) => ValueKinds.Others | ValueKinds.Unsure,
            (SortPlace.Other, _) => ValueKinds.Others,
            (_, ValueKind.Boolean) => ValueKinds.Booleans,
            (_, ValueKind.Date) => ValueKinds.Dates,
            (_, ValueKind.Text) => IsSure(reader.ReadText()) ? ValueKinds.Texts : ValueKinds.Texts | ValueKinds.Unsure,
            (_, ValueKind.Number) when reader.ReadNumber() is var number && (number != 0 || !double.IsNegative(number)) => ValueKinds.Numbers,
            _ => ValueKinds.Numbers | ValueKinds.Unsure,
        };
    }

    public static bool IsSure(ReadOnlySpan<byte> text) => text.Length < SureTextBytes && OrderedText.FirstEscaped(text) < 0;

    /// <summary>The keys of the records that may have no single value; null: there are too many to keep.</summary>
    /// <param name="from">So many of them are left out, in the order in which they were found.</param>
    public RecordKey[]? OddKeys(int from = 0)
    {
        lock (_lock) return _odd?.Keys.Skip(from).ToArray();
    }

    public void DropKeys()
    {
        lock (_lock) _odd = null;
    }

    public bool TryTake() => Interlocked.Exchange(ref _isTaken, 1) == 0;

    public void GiveBack(ReadOnlySpan<byte> reached, bool isComplete)
    {
        if (reached.SequenceCompareTo(Reached) > 0) Reached = reached.ToArray();
        _isComplete |= isComplete;
        Volatile.Write(ref _isTaken, 0);
    }

    public void Complete() => _isComplete = true;

    /// <summary>More records than it could name lack the attribute, and no other has it.</summary>
    public void CompleteAsAbsent() => (_odd, _kinds, _isComplete) = (null, (int)ValueKinds.Missing, true);

    /// <returns>Whether the record has told it anything new.</returns>
    public bool Note(ReadOnlySpan<byte> key, ValueKinds kinds)
    {
        var isNew = (kinds & ~Kinds) != 0;
        if (isNew) Interlocked.Or(ref _kinds, (int)kinds);
        return (kinds & (ValueKinds.Missing | ValueKinds.Others)) == 0 || _odd is null ? isNew : NoteOdd(key) || isNew;
    }

    private bool NoteOdd(ReadOnlySpan<byte> key)
    {
        lock (_lock)
        {
            if (_odd?.TryAdd(new RecordKey(key.ToArray()), true) != true) return false;
            if ((_oddBytes += key.Length) > MaxOddBytes || Threshold.OddKeys.IsExceeded(_odd.Count, MaxOddKeys)) _odd = null;
            return true;
        }
    }
}
