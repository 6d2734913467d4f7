using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Wire.Control;

/// <summary>A table as NODE_NAME and DB_SCHEMA describe it.</summary>
/// <param name="Options">Ours, in DB_SCHEMA only: options that the original's messages have no place for (R-P2P-11). Null from and to originals.</param>
public sealed record AnnouncedTable(
    TableName Table, bool SchemaDefined, ImmutableArray<AnnouncedAttribute> Attributes, AnnouncedOptions? Options = null);

/// <summary>An attribute as peers describe it.</summary>
/// <param name="Type">A GraphQL-style name; null for dynamic attributes.</param>
/// <param name="Indexed">Ours: null when not stated.</param>
/// <param name="Assigned">Ours: 0 none, 1 created, 2 updated, 3 expires at (the numbers of AssignedTime).</param>
public sealed record AnnouncedAttribute(
    string Name, string? Type = null, bool IsPrimaryKey = false, bool? Indexed = null, bool? Nullable = null, int Assigned = 0,
    string? Elements = null)
{
    /// <summary>Ours: when the attribute was created; 0: not stated.</summary>
    public double Born { get; init; }

    /// <inheritdoc cref="Schema.AttributeDefinition.HasLeft"/>
    internal bool HasLeft { get; init; }

    /// <inheritdoc cref="Schema.AttributeDefinition.IsUnique"/>
    internal bool IsUnique { get; init; }

    /// <inheritdoc cref="Schema.AttributeDefinition.Unchecked"/>
    internal string? Unchecked { get; init; }
}

/// <summary>Table options between our nodes.</summary>
public sealed record AnnouncedOptions(
    Guid Incarnation, bool Sealed = false, bool? Replicate = null, bool Audit = true, double? ExpirationSeconds = null,
    double? EvictionSeconds = null, double? ScanIntervalSeconds = null, bool Exported = false)
{
    /// <summary>
    /// When the table was created, as far as the announcer knows. A node that dropped the table before that time creates it again. 0: not stated.
    /// </summary>
    public double Born { get; init; }

    /// <summary>Changes with an older version were written to an earlier table of the same name; 0: there was none.</summary>
    public double Began { get; init; }

    public string? ExportPath { get; init; }

    /// <inheritdoc cref="Schema.TableDefinition.HasNoTopics"/>
    internal bool HasNoTopics { get; init; }

    /// <summary>Relationships and computed attributes, in the form of <see cref="Schema.DerivedAttributes.ToText"/>.</summary>
    public string? Derived { get; init; }

    /// <summary>The rule of a spread table, as JSON.</summary>
    public string? Residency { get; init; }

    /// <summary>When that rule was set.</summary>
    public double ResidencyChanged { get; init; }

    /// <inheritdoc cref="Residency.TableResidency.Lifts"/>
    internal double ResidencyLifts { get; init; }

    /// <inheritdoc cref="Schema.TableSpec.IsRouted"/>
    internal bool IsRouted { get; init; }

    /// <inheritdoc cref="Schema.TableSpec.IsDeclared"/>
    internal bool IsDeclared { get; init; }

    /// <inheritdoc cref="Schema.TableDefinition.NestedTypes"/>
    internal string? NestedTypes { get; init; }

    /// <inheritdoc cref="Schema.TableDefinition.Ruled"/>
    internal double Ruled { get; init; }

    /// <inheritdoc cref="Schema.TableDefinition.AgreedSince"/>
    internal double AgreedSince { get; init; }

    /// <inheritdoc cref="Schema.TableDefinition.DroppedUpTo"/>
    internal double DroppedUpTo { get; init; }

    /// <inheritdoc cref="Schema.DatabaseCatalog.NameFreedAt"/>
    internal double NameFreedAt { get; init; }

    /// <inheritdoc cref="Schema.TableDefinition.UsedKeys"/>
    internal string? UsedKeys { get; init; }
}
