using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Harper.Core.Schema;

/// <summary>
/// The type of a column, such as <c>varchar(30)</c> or <c>numeric(10,2)[]</c>. It narrows one of the types that every release and every original knows, its
/// <see cref="PlainType"/>, and its values are plain values of that type. So a node that knows nothing of it still reads them rightly (ADR 29).
/// </summary>
internal sealed record ColumnType(TypeFamily Family)
{
    /// <summary>A float gives back every decimal of so many digits.</summary>
    public const int FloatDigits = 15;

    /// <summary>The most characters of a text, the digits of a number, or the digits after the seconds of a time; null: none was declared.</summary>
    public int? Size { get; init; }

    /// <summary>The digits after the point, of a number that has a <see cref="Size"/>.</summary>
    public int Scale { get; init; }

    public bool IsArray { get; init; }

    public string EnumName { get; init; } = "";

    /// <summary>Of an enum, in their order.</summary>
    public ImmutableArray<string> Labels { get; init; } = [];

    /// <summary>The stored name of a composite type, or of the table or view whose row type it is.</summary>
    public string CompositeName { get; init; } = "";

    public ImmutableArray<CompositeField> Fields { get; init; } = [];

    /// <summary>The stored name of a domain. All other properties describe its base type.</summary>
    public string? Domain { get; init; }

    /// <summary>The domain of an array's elements.</summary>
    public string? ElementDomain { get; init; }

    public bool HasDomain => (Domain ?? ElementDomain) is not null;

    public bool IsCompositeOrDomain => Family == TypeFamily.Composite || HasDomain;

    /// <summary>The stored name of the domain, enum or composite type that it, or its element, was declared with. Null for a built-in type.</summary>
    public string? UserTypeName =>
        Domain ?? ElementDomain ?? Family switch { TypeFamily.Enum => EnumName, TypeFamily.Composite => CompositeName, _ => null };

    public ColumnType Base => HasDomain ? this with { Domain = null, ElementDomain = null } : this;

    public ColumnType Array => this with { IsArray = true, Domain = null, ElementDomain = Domain };

    public TypeDescriptor Descriptor => TypeDescriptors.Of(Family);

    /// <summary>Itself, or the type of its elements.</summary>
    public ColumnType Element => IsArray ? this with { IsArray = false, Domain = ElementDomain, ElementDomain = null } : this;

    /// <summary>The type of the attribute that holds its values, or of that attribute's elements.</summary>
    public string PlainType => Descriptor.PlainType(this);

    /// <summary>It refuses or changes some values of its plain type.</summary>
    public bool Narrows => Descriptor.Narrows(this);

    /// <summary>Its values are texts that do not have its order, such as "9.50" and "10.00". They are compared by <see cref="ColumnOrder.RankOf"/>.</summary>
    public bool IsRanked => Descriptor.IsRanked(this);

    /// <summary>Equal values are stored alike. That is not so for 1.5 and 1.50 without a scale, or for a day and 24 hours.</summary>
    public bool HasOneForm => !IsArray && Descriptor.HasOneForm(this);

    /// <summary>Keys and indexes have its values, and in its order.</summary>
    public bool HasKeyOrder => !IsArray && Descriptor.HasKeyOrder(this);

    /// <summary>Its values are numbers or short texts, which an index holds whole. So the index gives all rows in their order.</summary>
    public bool IsSortedByIndex => HasKeyOrder && Descriptor.FitsIndex;

    /// <summary>A column of this type can be the key of its table. Any other primary key needs a hidden one.</summary>
    public bool CanBeKey => HasKeyOrder && Family != TypeFamily.Boolean;

    /// <summary>All of it as one text, which <see cref="Parse"/> reads.</summary>
    public string Spelling => IsCompositeOrDomain ? UserTypeSpelling.Of(this)
        : (Family == TypeFamily.Enum ? "enum" + new JsonArray([.. Labels.Prepend(EnumName).Select(one => (JsonNode)one)]).ToJsonString()
        : Family.ToString().ToLowerInvariant() + Modifiers) + Brackets;

    public string Modifiers => Size is not { } size ? ""
        : Family == TypeFamily.Numeric ? string.Create(CultureInfo.InvariantCulture, $"({size},{Scale})")
        : string.Create(CultureInfo.InvariantCulture, $"({size})");

    private string Brackets => IsArray ? "[]" : "";

    public static ColumnType OfEnum(string name, ImmutableArray<string> labels) => new(TypeFamily.Enum) { EnumName = name, Labels = labels };

    public static ColumnType OfComposite(string name, IEnumerable<CompositeField> fields) =>
        new(TypeFamily.Composite) { CompositeName = name, Fields = [.. fields] };

    /// <summary>Null: the text is no <see cref="Spelling"/> that this version knows.</summary>
    public static ColumnType? Parse(string? spelling) => spelling switch
    {
        null => null,
        _ when UserTypeSpelling.Matches(spelling) => UserTypeSpelling.Parse(spelling),
        [.. var element, '[', ']'] => ParseElement(element) is { } type ? type with { IsArray = true } : null,
        _ => ParseElement(spelling),
    };

    /// <summary>Whether each stored value of the former type is one of this type as it stands, so that a change of the type need not look at any row.</summary>
    public bool KeepsValuesOf(ColumnType former) => IsArray == former.IsArray && (former.Family, Family) switch
    {
        (TypeFamily.SmallInt, TypeFamily.Integer or TypeFamily.BigInt) or (TypeFamily.Integer, TypeFamily.BigInt) => true,
        (TypeFamily.Text or TypeFamily.Varchar, TypeFamily.Text or TypeFamily.Varchar) => Size is null || Size >= former.Size,
        _ when Family != former.Family => false,
        (_, TypeFamily.Composite) => Fields.SequenceEqual(former.Fields),
        (_, TypeFamily.Enum) => former.Labels.All(Labels.Contains),
        (_, TypeFamily.Numeric) when PlainType != former.PlainType || (Size is not null && Scale != former.Scale) => false,
        _ => Size is null || Size >= former.Size,
    };

    /// <summary>Whether a cast from the former type may round, trim or shift a value, rather than keep it or fail.</summary>
    public bool MayChangeValuesOf(ColumnType former) => !KeepsValuesOf(former) && (former.Family, Family) switch
    {
        ( >= TypeFamily.SmallInt and <= TypeFamily.BigInt, >= TypeFamily.SmallInt and <= TypeFamily.BigInt) => false,
        ( >= TypeFamily.SmallInt and <= TypeFamily.BigInt, TypeFamily.Numeric) => Scale < 0,
        (TypeFamily.SmallInt or TypeFamily.Integer, TypeFamily.Double) => false,
        (TypeFamily.Numeric, TypeFamily.Numeric) => Size is not null && (former.Size is null || Scale < former.Scale),
        _ => !(IsUnpaddedText && former.IsUnpaddedText),
    };

    private bool IsUnpaddedText => Family is TypeFamily.Text or TypeFamily.Varchar or TypeFamily.Citext or TypeFamily.Enum or TypeFamily.Uuid;

    public bool Equals(ColumnType? other) => other is not null
        && (Family, Size, Scale, IsArray, EnumName) == (other.Family, other.Size, other.Scale, other.IsArray, other.EnumName)
        && (CompositeName, Domain, ElementDomain) == (other.CompositeName, other.Domain, other.ElementDomain)
        && Fields.AsSpan().SequenceEqual(other.Fields.AsSpan())
        && Labels.AsSpan().SequenceEqual(other.Labels.AsSpan());

    public override int GetHashCode() => HashCode.Combine(Family, Size, Scale, IsArray, UserTypeName);

    /// <summary>As PostgreSQL names it.</summary>
    public override string ToString() => Domain ?? ((ElementDomain ?? Descriptor.NameOf(this)) + Brackets);

    private static ColumnType? ParseElement(string spelling)
    {
        if (spelling.StartsWith("enum[", StringComparison.Ordinal)) return ParseEnum(spelling[4..]);
        var parts = spelling.TrimEnd(')').Split('(', ',');
        if (!Enum.TryParse<TypeFamily>(parts[0], ignoreCase: true, out var family) || !Enum.IsDefined(family)) return null;
        var type = new ColumnType(family) { Size = NumberAt(1), Scale = NumberAt(2) ?? 0 };
        return type.Spelling == spelling ? type : null;

        int? NumberAt(int place) => int.TryParse(parts.ElementAtOrDefault(place), CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    private static ColumnType? ParseEnum(string list)
    {
        try
        {
            ImmutableArray<string> names = [.. JsonElement.Parse(list).EnumerateArray().Select(name => name.GetString() ?? "")];
            return names.IsEmpty ? null : OfEnum(names[0], names[1..]);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
