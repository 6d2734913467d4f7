using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Residency;

/// <summary>A table's rule for where its records lie (R-SHD-13). Its JSON is what users write, what is stored and what peers are told.</summary>
public sealed class ResidencyRule
{
    private const int MaxPlaces = 1000;

    private static readonly string[] OfPlacement = ["replicateTo", "copies", "nodes", "shard"];

    /// <summary>The table says nothing, so the configuration decides.</summary>
    public static readonly ResidencyRule Unset = Parse("{}");

    public static readonly ResidencyRule OfApplication = Parse("""{"application":true}""");

    private readonly ImmutableArray<Place> _places = [];

    private ResidencyRule(string json) => Json = json;

    private ResidencyRule(JsonElement rule) : this(JsonSerializer.Serialize(rule))
    {
        CheckMembers(rule, "A residency", "by", "places", "application", "strict");
        if (rule.TryGetProperty("strict", out var strict))
            IsStrict = strict.ValueKind is JsonValueKind.True or JsonValueKind.False ? strict.GetBoolean() : throw OperationError.Bad("'strict' must be true or false");
        Otherwise = PlacementOf(rule);
        IsOfApplication = rule.TryGetProperty("application", out var application) && application.ValueKind == JsonValueKind.True;
        if (rule.TryGetProperty("by", out var by))
            By = by.ValueKind == JsonValueKind.String && by.GetString() is { Length: > 0 } name ? name : throw OperationError.Bad("'by' must name an attribute");
        if (rule.TryGetProperty("places", out var places))
        {
            if (places.ValueKind != JsonValueKind.Array || places.GetArrayLength() > MaxPlaces)
                throw OperationError.Bad($"'places' must be a list of at most {MaxPlaces} objects");
            _places = [.. places.EnumerateArray().Select(PlaceOf)];
        }

        if (!IsStrict) return;
        if (IsOfApplication || !Placements.Any(placement => placement.NamesNodes))
            throw OperationError.Bad("'strict' needs a border: give the rule, or one of its places, 'nodes' or a 'shard'");
        RefusesUnplaced = Otherwise is null;
        Otherwise ??= _places[0].Placement;
    }

    public string Json { get; }

    /// <summary>The attribute whose value decides; null: the key decides.</summary>
    public string? By { get; }

    /// <summary>A function of an application decides.</summary>
    public bool IsOfApplication { get; }

    internal IEnumerable<Placement> Places => _places.Select(place => place.Placement);

    /// <summary>For records that no place takes; null: the configuration decides.</summary>
    public Placement? Otherwise { get; private init; }

    /// <summary>The nodes that a placement names are a <see cref="Border"/>.</summary>
    internal bool IsStrict { get; private init; }

    /// <summary>The strict rule names no nodes for records that no place takes. Writes of such records are refused, and stored ones belong to the first place.</summary>
    internal bool RefusesUnplaced { get; }

    /// <summary>Every placement that a record can have by this rule.</summary>
    internal IEnumerable<Placement> Placements => _places.Select(place => place.Placement).Append(Otherwise).OfType<Placement>().Distinct();

    /// <exception cref="OperationError">400: the rule cannot be understood.</exception>
    public static ResidencyRule Read(JsonElement rule) => new(rule);

    /// <summary>Reads <c>residency</c> or its short form <c>replicateTo</c> from an operation; null: it has neither.</summary>
    public static ResidencyRule? Read(OperationFields fields) => (Given(fields, "residency"), Given(fields, "replicateTo")) switch
    {
        ({ }, { }) => throw OperationError.Bad("Give 'replicateTo' or 'residency', not both"),
        ({ } rule, _) => Read(rule),
        (_, { } others) => Read(JsonElement.Parse($$"""{"replicateTo":{{others.GetRawText()}}}""")),
        _ => null,
    };

    /// <summary>
    /// Reads a stored or announced rule. Under a rule that it cannot understand, such as that of a later version, a node holds every record, and under such a
    /// strict one it takes none.
    /// </summary>
    public static ResidencyRule Parse(string json)
    {
        try
        {
            return Read(JsonElement.Parse(json));
        }
        catch (Exception unknown) when (unknown is JsonException or OperationError or InvalidOperationException)
        {
            var isStrict = json.Contains("\"strict\":true", StringComparison.Ordinal);
            return new ResidencyRule(json) { IsStrict = isStrict, Otherwise = isStrict ? Placement.Nowhere : Placement.Everywhere };
        }
    }

    /// <summary>The placement of a record, and the seed by which its holders are drawn. False: the deciding value is not on this node.</summary>
    public bool TryPlace(RecordKey key, in EncodedRecord record, out Placement? placement, out ulong seed) => TryPlace(key, record, out placement, out seed, out _);

    /// <param name="isTaken">One of the places has taken the record.</param>
    internal bool TryPlace(RecordKey key, in EncodedRecord record, out Placement? placement, out ulong seed, out bool isTaken)
    {
        (placement, seed, isTaken) = (Otherwise, StableHash.Of(key.Span), false);
        var deciding = key.Span;
        if (By is not null)
        {
            if (!RecordReader.TryFind(record, By, out var value)) return true;
            if (PartialRow.IsElsewhere(value)) return false;
            var ordered = new ByteBuilder(32);
            if (value.Length > RecordKey.MaxBytes || new ValueReader(value).Kind == ValueKind.Null || !KeyCodec.FromValue(value, ordered)) return true;
            deciding = ordered.Written;
            seed = StableHash.Of(deciding);
        }

        foreach (var place in _places)
        {
            if (place.IsPrefix ? !deciding.StartsWith(place.Value.Span) : !deciding.SequenceEqual(place.Value.Span)) continue;
            (placement, seed, isTaken) = (place.Placement, StableHash.Of(key.Span), true);
            break;
        }

        return true;
    }

    internal bool HasPrefixes => _places.Any(static place => place.IsPrefix);

    /// <summary>
    /// The place of all records with a deciding value, or with any that begins so; null: none takes them. False: they lie in different places.
    /// </summary>
    internal bool TryFindPlace(ReadOnlySpan<byte> deciding, bool isPrefix, out Placement? placement)
    {
        placement = null;
        foreach (var place in _places)
        {
            if (place.IsPrefix ? deciding.StartsWith(place.Value.Span) : !isPrefix && deciding.SequenceEqual(place.Value.Span))
            {
                placement = place.Placement;
                return true;
            }

            if (isPrefix && place.Value.Span.StartsWith(deciding)) return false;
        }

        return true;
    }

    /// <summary>Equal for rules that keep the same records from a node; 0: this one keeps none.</summary>
    internal ulong OutsideOf(NodeName node, int? shard)
    {
        if (!IsStrict || Placements.All(placement => placement.Admits(node, shard))) return 0;
        if (!Placements.Any(placement => placement.Admits(node, shard))) return 1;
        var takesOthers = Otherwise!.Admits(node, shard);
        var cases = _places.Select(place => (place.Value, place.IsPrefix, Takes: place.Placement.Admits(node, shard)))
            .Reverse().SkipWhile(place => place.Takes == takesOthers)
            .Select(place => $"{Convert.ToHexString(place.Value.Span)},{place.IsPrefix},{place.Takes}");
        return StableHash.Of($"{By};{takesOthers};{string.Join(';', cases)}") | 2;
    }

    private static JsonElement? Given(OperationFields fields, string name) => fields.IsNull(name) ? null : fields.Element(name);

    private Place PlaceOf(JsonElement place)
    {
        CheckMembers(place, "A place", "value", "prefix");
        var placement = PlacementOf(place) ?? throw OperationError.Bad("A place needs 'nodes', 'shard' or 'copies'");
        var isPrefix = place.TryGetProperty("prefix", out var prefix);
        if (isPrefix == place.TryGetProperty("value", out var value) || (isPrefix && prefix.ValueKind != JsonValueKind.String))
            throw OperationError.Bad("A place needs either a 'value', or a text as 'prefix'");
        try
        {
            return new Place(KeyCodec.FromJson(isPrefix ? prefix : value), isPrefix, placement);
        }
        catch (KeyFormatException unfit)
        {
            throw OperationError.Bad($"The value of a place must be one that a key could have: {unfit.Message}");
        }
    }

    private Placement? PlacementOf(JsonElement rule)
    {
        var (others, copies) = (Number("replicateTo", 0, Placement.MaxCopies), Number("copies", 1, Placement.MaxCopies));
        var shard = Number("shard", 0, Placement.MaxShard);
        var hasNodes = rule.TryGetProperty("nodes", out var list);
        var nodes = hasNodes ? Placement.ReadNodes(list, "nodes") : [];
        if (others is not null && copies is not null) throw OperationError.Bad("Give 'replicateTo' or 'copies', not both");
        if (hasNodes && (shard is not null || nodes.IsEmpty)) throw OperationError.Bad("'nodes' must name at least one node, and cannot stand beside 'shard'");
        if ((others ?? copies ?? shard) is null && !hasNodes) return null;
        return new Placement { Copies = others is { } further ? Placement.ReplicatedTo(further).Copies : copies, Nodes = nodes, Shard = shard, IsStrict = IsStrict };

        int? Number(string name, int least, int most) => rule.TryGetProperty(name, out var value) ? Placement.ReadNumber(value, name, least, most) : null;
    }

    private static void CheckMembers(JsonElement value, string what, params string[] own)
    {
        if (value.ValueKind != JsonValueKind.Object) throw OperationError.Bad($"{what} must be an object");
        string[] known = [.. OfPlacement, .. own];
        foreach (var member in value.EnumerateObject())
            if (!known.Contains(member.Name)) throw OperationError.Bad($"{what} has no '{member.Name}'; known are {string.Join(", ", known)}");
    }

    private sealed record Place(RecordKey Value, bool IsPrefix, Placement Placement);
}
