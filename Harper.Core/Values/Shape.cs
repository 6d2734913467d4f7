using System.Collections.Immutable;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Harper.Core.Wire.Records;

namespace Harper.Core.Values;

/// <summary>
/// The attribute names of a record, in order. Records of one shape share one instance wherever possible, so that name lookups are
/// done once per shape and not once per record. Two shapes are equal when their names are equal in the same order.
/// </summary>
public sealed class Shape : IEquatable<Shape>
{
    internal const string HoldersAttribute = "__harper_holders__", ReferralAttribute = "__harper_held_by__";

    public static readonly Shape Empty = new([]);

    private const int SearchesBeforeIndex = 8;

    private readonly int _hash;
    private volatile Dictionary<string, int>? _places;
    private int _searches;
    private Shape? _withoutLast;
    private JsonEncodedText[]? _jsonNames;
    private byte[][]? _utf8Names;
    private int[]? _sorted;
    private int _nameBytes = -1;
    private Shape? _onOriginals;
    private Shape? _fromOriginals;

    public Shape(ImmutableArray<string> names)
    {
        Names = names;
        var hash = new HashCode();
        foreach (var name in names) hash.Add(name, StringComparer.Ordinal);
        _hash = hash.ToHashCode();
        NamesHolders = names.Contains(HoldersAttribute);
        IsReferral = names.Contains(ReferralAttribute);
    }

    public ImmutableArray<string> Names { get; }

    public int Count => Names.Length;

    /// <summary>The hidden attribute of a <see cref="Residency.Placement"/> is among the names.</summary>
    internal bool NamesHolders { get; }

    /// <summary>The attribute of a <see cref="Residency.Referral"/> is among the names.</summary>
    internal bool IsReferral { get; }

    private Shape Renamed(Func<string, string> rename)
    {
        foreach (var name in Names)
            if (!ReferenceEquals(rename(name), name)) return new Shape([.. Names.Select(rename)]);
        return this;
    }

    /// <summary>This shape without its last name. In a full record that is the slot for the created time.</summary>
    public Shape WithoutLast => _withoutLast ??= new Shape(Names.RemoveAt(Names.Length - 1));

    /// <summary>The names as JSON writers need them, escaped once.</summary>
    internal JsonEncodedText[] JsonNames =>
        _jsonNames ??= [.. Names.Select(name => JsonEncodedText.Encode(name, JavaScriptEncoder.UnsafeRelaxedJsonEscaping))];

    /// <summary>How many bytes the names take when they are written out.</summary>
    internal int NameBytes
    {
        get
        {
            if (_nameBytes >= 0) return _nameBytes;
            var bytes = 0;
            foreach (var name in Names) bytes += Encoding.UTF8.GetByteCount(name) + 3;
            return _nameBytes = bytes;
        }
    }

    /// <summary>The shape that a record needs on an original, which refuses some names (<see cref="PrototypeNames"/>); this shape if no name changes.</summary>
    internal Shape OnOriginals => _onOriginals ??= Renamed(PrototypeNames.ThereOf);

    /// <summary>The shape that a record from an original has here, with the names changed back.</summary>
    internal Shape FromOriginals => _fromOriginals ??= Renamed(PrototypeNames.HereOf);

    internal byte[][] Utf8Names => _utf8Names ??= [.. Names.Select(Encoding.UTF8.GetBytes)];

    /// <summary>The indexes of the names in the order of their UTF-8 bytes.</summary>
    internal int[] Sorted
    {
        get
        {
            if (_sorted is not null) return _sorted;
            var names = Utf8Names;
            var sorted = Enumerable.Range(0, Count).ToArray();
            Array.Sort(sorted, (left, right) => names[left].AsSpan().SequenceCompareTo(names[right]));
            return _sorted = sorted;
        }
    }

    public int IndexOf(string name)
    {
        // A wide shape gets an index once it has been searched so often that the index pays.
        if (Names.Length > NamePlaces.Few && (_places is not null || ++_searches > SearchesBeforeIndex)) return (_places ??= Places()).GetValueOrDefault(name, -1);
        for (var i = 0; i < Names.Length; i++)
            if (string.Equals(Names[i], name, StringComparison.Ordinal)) return i;
        return -1;
    }

    private Dictionary<string, int> Places()
    {
        var places = new Dictionary<string, int>(Names.Length, StringComparer.Ordinal);
        for (var i = 0; i < Names.Length; i++) places.TryAdd(Names[i], i);
        return places;
    }

    public bool Equals(Shape? other) =>
        ReferenceEquals(this, other) || (other is not null && _hash == other._hash && Names.AsSpan().SequenceEqual(other.Names.AsSpan()));

    public override bool Equals(object? obj) => Equals(obj as Shape);

    public override int GetHashCode() => _hash;

    public override string ToString() => string.Join(',', Names);
}
