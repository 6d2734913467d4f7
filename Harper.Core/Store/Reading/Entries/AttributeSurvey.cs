using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Storage.Layout;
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
/// What an index does not say of its attribute: which kinds of values it has, and which records have no single value. Searches learn that from the rows, and
/// the committer adds the old and the new form of each row before it writes them. So it covers every snapshot from <see cref="Since"/> on, and may say too much
/// but never too little. A complete one is stored with the next commit. Safe for any thread.
/// </summary>
internal sealed class AttributeSurvey(AttributeDefinition attribute)
{
    public const int MaxOddKeys = 4096;

    /// <summary>Texts that begin with the same so many bytes may share their place in an index.</summary>
    public const int SureTextBytes = 250;

    private const int MaxOddBytes = 256 << 10;

    private readonly Lock _lock = new();
    private OrderedDictionary<RecordKey, bool>? _odd = [];
    private int _oddBytes;
    private int _kinds;
    private int _isTaken;
    private volatile bool _isComplete;

    public AttributeDefinition Attribute => attribute;

    /// <summary>The last commit that may have changed rows without telling this survey.</summary>
    public required long Since { get; init; }

    public bool IsComplete => _isComplete;

    /// <summary>The least key after the last row that a search has looked at. Only the search that has taken the survey uses it.</summary>
    public byte[]? Reached { get; set; }

    public bool HasChanged { get; set; }

    /// <summary>The microseconds that searches have lost since, because of what it says.</summary>
    public double Lost { get; set; }

    public ValueKinds Kinds => (ValueKinds)Volatile.Read(ref _kinds);

    /// <summary>Each record has at most one entry, which lies where its value belongs in a sort.</summary>
    public bool IsPlain => !Has(ValueKinds.Unsure);

    /// <summary>An entry gives back its value. A date and a number have the same entry.</summary>
    public bool IsReadable => IsPlain && !(Has(ValueKinds.Numbers) && Has(ValueKinds.Dates));

    public bool Has(ValueKinds kinds) => (Kinds & kinds) != 0;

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

    public static ValueKinds KindOf(ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty) return ValueKinds.Missing;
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

    public bool TryTake() => Interlocked.Exchange(ref _isTaken, 1) == 0;

    public void GiveBack(bool isComplete)
    {
        _isComplete |= isComplete;
        Volatile.Write(ref _isTaken, 0);
    }

    /// <returns>Whether the row has told it anything new.</returns>
    public bool Note(ReadOnlySpan<byte> key, Row? row, ByteBuilder scratch)
    {
        if (row is not { IsListed: true }) return false;
        var kinds = row.ExpiresAt is null ? ValueKinds.None : ValueKinds.Expiring;
        try
        {
            var value = RecordReader.TryFind(Counter.Visible(row), attribute.Name, out var found) ? found : default;

            // The replicas survey a value that lies on them.
            if (!Residency.PartialRow.IsElsewhere(value)) kinds |= KindOf(value);
            if (attribute.IsPrimaryKey && (value.IsEmpty || !KeyCodec.FromValue(value, scratch.Clear()) || !scratch.Written.SequenceEqual(key)))
                kinds |= ValueKinds.Unsure;
        }
        catch (ValueFormatException)
        {
            kinds |= ValueKinds.Others | ValueKinds.Unsure;
        }

        var isNew = (kinds & ~Kinds) != 0;
        if (isNew) Interlocked.Or(ref _kinds, (int)kinds);
        if ((kinds & (ValueKinds.Missing | ValueKinds.Others)) == 0 || _odd is null) return isNew;
        lock (_lock)
        {
            if (_odd?.TryAdd(new RecordKey(key.ToArray()), true) != true) return isNew;
            if ((_oddBytes += key.Length) > MaxOddBytes || Threshold.OddKeys.IsExceeded(_odd.Count, MaxOddKeys)) _odd = null;
            return true;
        }
    }
}
