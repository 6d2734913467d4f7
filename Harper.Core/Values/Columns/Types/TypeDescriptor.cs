using System.Buffers;
using System.Text;
using Harper.Core.Sql.Postgres;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>
/// Defines a type for every API: <see cref="ColumnType"/> adds the modifiers, and <see cref="PgType"/> presents it to SQL (ADR 49). The defaults suit a
/// type that is stored as a normalized string. <see cref="InetDescriptor"/> is an example.
/// </summary>
internal abstract class TypeDescriptor(TypeFamily family, TypeEntry entry)
{
    public TypeFamily Family => family;

    public TypeEntry Entry => entry;

    /// <summary>The <c>format</c> of its values in an OpenAPI document.</summary>
    public virtual string? OpenApiFormat => null;

    /// <summary>Set if constants need <see cref="CastConstant"/>. It begins with "a ", so that no schema can have a type of that name.</summary>
    public virtual string? CastName => null;

    /// <summary>An index holds every value in full.</summary>
    public virtual bool FitsIndex => true;

    /// <summary>Its values are large and seldom compared, so SQL computes a rank only when it needs one.</summary>
    public virtual bool HasCostlyRank => false;

    /// <inheritdoc cref="ColumnType.PlainType"/>
    public virtual string PlainType(ColumnType type) => "String";

    /// <inheritdoc cref="ColumnType.Narrows"/>
    public virtual bool Narrows(ColumnType type) => true;

    /// <inheritdoc cref="ColumnType.IsRanked"/>
    public virtual bool IsRanked(ColumnType type) => entry.Form == PgForm.Ranked;

    /// <inheritdoc cref="ColumnType.HasOneForm"/>
    public virtual bool HasOneForm(ColumnType type) => true;

    /// <inheritdoc cref="ColumnType.HasKeyOrder"/>
    public virtual bool HasKeyOrder(ColumnType type) => HasOneForm(type) && !IsRanked(type);

    /// <summary>As PostgreSQL names the type with its modifiers.</summary>
    public virtual string NameOf(ColumnType type) => (entry.Title ?? entry.Name) + type.Modifiers;

    /// <inheritdoc cref="ColumnValues.Wanted"/>
    public virtual string Wanted(ColumnType type) => "a string";

    /// <summary>The stored form of a string, or null if it is invalid.</summary>
    public virtual string? Normalize(ColumnType type, string text) => text;

    /// <inheritdoc cref="ColumnValues.TryStore"/>
    public virtual bool TryStore(ColumnType type, ReadOnlySpan<byte> value, IBufferWriter<byte> into) =>
        new ValueReader(value).Kind == ValueKind.Text && TryWrite(Normalize(type, ColumnValues.TextOf(value)!), into);

    /// <inheritdoc cref="ColumnValues.Cast"/>
    public virtual string? CastConstant(ReadOnlySpan<byte> constant) => ColumnValues.TextOf(constant) is { } text ? Normalize(new(family), text) : null;

    /// <inheritdoc cref="ColumnOrder.RankOf"/>
    public virtual string? RankOf(ColumnType type, string text) => Normalize(type, text);

    /// <inheritdoc cref="ColumnOrder.RangeOfEquals"/>
    public virtual (string Least, string Most)? RangeOfEquals(ColumnType type, string text) =>
        HasOneForm(type) && Normalize(type, text) is { } stored ? (stored, stored) : null;

    // The rest serves the types whose values are their stored strings in SQL too.

    /// <summary>PostgreSQL's input function. Returns the stored string, or null if the text is invalid.</summary>
    public virtual string? Input(ColumnType type, string text) => Normalize(type, text);

    public virtual string CastToText(string stored) => stored;

    /// <summary>PostgreSQL's binary format.</summary>
    public virtual byte[] Send(string stored) => Encoding.UTF8.GetBytes(stored);

    /// <summary>Turns the binary format into a text for <see cref="Input"/>. Returns null if the bytes are malformed.</summary>
    public virtual string? Receive(ReadOnlySpan<byte> bytes) =>
        System.Text.Unicode.Utf8.IsValid(bytes) && !bytes.Contains((byte)0) ? Encoding.UTF8.GetString(bytes) : null;

    protected static bool TryWrite(string? text, IBufferWriter<byte> into)
    {
        if (text is not null) new ValueWriter(into).Text(text);
        return text is not null;
    }
}
