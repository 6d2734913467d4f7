using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Harper.Core.Schema;

/// <summary>
/// Something that SQL has declared in a database. The cluster agrees on it as on a row (ADR 35). It is stored as JSON, so the names of all members that can be
/// set are part of the format.
/// </summary>
[JsonDerivedType(typeof(TableDeclaration), "table")]
[JsonDerivedType(typeof(SequenceDeclaration), "sequence")]
[JsonDerivedType(typeof(EnumDeclaration), "enum")]
[JsonDerivedType(typeof(CompositeDeclaration), "composite")]
[JsonDerivedType(typeof(DomainDeclaration), "domain")]
[JsonDerivedType(typeof(ViewDeclaration), "view")]
[JsonDerivedType(typeof(DatabaseDeclaration), "database")]
[JsonDerivedType(typeof(RoutineDeclaration), "routine")]
[JsonDerivedType(typeof(PublicationDeclaration), "publication")]
internal abstract record Declaration(string Name)
{
    private static readonly JsonSerializerOptions Stored = new()
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Converters = { new JsonStringEnumConverter(), new SpelledType() },
    };

    public string? Comment { get; init; }

    /// <summary>The key of its row, such as <c>table/users</c>.</summary>
    internal abstract string RowKey { get; }

    /// <summary>Names what the declaration uses that needs storage format 15 on every member, such as "a trigger" (ADR 53).</summary>
    internal virtual string? ExtendedFeature => null;

    /// <summary>The ids of the routines that must exist as long as the declaration does.</summary>
    internal virtual IEnumerable<string> RequiredRoutines => [];

    /// <exception cref="InvalidDataException">The text is no declaration that this version knows.</exception>
    public static Declaration Parse(string text)
    {
        try
        {
            return JsonSerializer.Deserialize<Declaration>(text, Stored) ?? throw new InvalidDataException("a declaration is empty");
        }
        catch (Exception unknown) when (unknown is JsonException or NotSupportedException)
        {
            throw new InvalidDataException($"a declaration cannot be read: {unknown.Message}", unknown);
        }
    }

    public string ToText() => JsonSerializer.Serialize(this, Stored);

    private sealed class SpelledType : JsonConverter<ColumnType>
    {
        public override ColumnType Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            ColumnType.Parse(reader.GetString()) ?? throw new JsonException($"this version does not know the type {reader.GetString()}");

        public override void Write(Utf8JsonWriter writer, ColumnType value, JsonSerializerOptions options) => writer.WriteStringValue(value.Spelling);
    }
}

/// <summary>
/// What holds for a whole database, which has no name here. With a name, such as <c>shop.</c>, it declares a schema within the database: all objects whose
/// names begin so belong to that (ADR 41).
/// </summary>
internal sealed record DatabaseDeclaration() : Declaration("")
{
    /// <summary>That of the tables whose statements name none.</summary>
    public TablePlacement Placement { get; init; } = TablePlacement.Agreed;

    /// <inheritdoc cref="ReadLeaseOption"/>
    public bool? ReadLeases { get; init; }

    /// <summary>
    /// The database whose connections list it as a schema. That is itself after CREATE DATABASE; null: it belongs with the databases that SQL has not made.
    /// </summary>
    public string? Within { get; init; }

    /// <summary>SQL has dropped the database, or has not yet committed it. Its empty store stays, to tell that to a node that was away.</summary>
    public bool IsDropped { get; init; }

    internal override string RowKey => Name is "" ? "database" : $"schema/{Name}";
}

/// <param name="Id">Names its counter. It outlasts a rename, and a sequence that is made again or restarted gets another.</param>
internal sealed record SequenceDeclaration(string Name, string Id) : Declaration(Name)
{
    public TypeFamily Type { get; init; } = TypeFamily.BigInt;

    public long Start { get; init; } = 1;

    /// <summary>The first value under this <see cref="Id"/>, if RESTART WITH has named another than <see cref="Start"/>.</summary>
    public long? RestartsWith { get; init; }

    public long Increment { get; init; } = 1;

    public long Least { get; init; } = 1;

    public long Most { get; init; } = long.MaxValue;

    public long Cache { get; init; } = 1;

    public bool Cycles { get; init; }

    /// <summary>The column with which it is dropped; null: it stands alone.</summary>
    public ColumnName? Owner { get; init; }

    internal override string RowKey => $"sequence/{Name}";

    internal sealed record ColumnName(string Table, string Column);
}

internal sealed record EnumDeclaration(string Name, ImmutableArray<string> Labels) : Declaration(Name)
{
    internal override string RowKey => $"enum/{Name}";
}

/// <param name="Query">In PostgreSQL's dialect.</param>
internal sealed record ViewDeclaration(string Name, string Query) : Declaration(Name)
{
    /// <summary>Follows the name of a materialized view in the name of the hidden view that holds its query.</summary>
    internal const string QuerySuffix = "/query";

    public ImmutableArray<ColumnDeclaration> Columns { get; init; } = [];

    /// <summary>The tables and views of its database that it reads.</summary>
    public ImmutableArray<Source> Reads { get; init; } = [];

    public ExpressionNeeds? Needs { get; init; }

    /// <inheritdoc cref="TriggerDeclaration.Creator"/>
    public string? Creator { get; init; }

    internal override string RowKey => $"view/{Name}";

    internal override string? ExtendedFeature => UserTypes.FeatureOf(Columns) ?? Needs?.Feature;

    internal override IEnumerable<string> RequiredRoutines => RoutineReferences.IdsIn(Query);

    internal sealed record Source(string Name, ImmutableArray<string> Columns);
}
