using System.Collections.Frozen;

namespace Harper.Core.Permissions;

/// <summary>What a role may do with one table.</summary>
/// <param name="Attributes">The grants on each attribute that the role lists. The primary key has the grants of the table, and others have none. Null: every
/// attribute has the grants of the table.</param>
public sealed record TablePermission(Grants Granted, FrozenDictionary<string, Grants>? Attributes)
{
    public static readonly TablePermission Nothing = new(Grants.None, null);

    public static readonly TablePermission Everything = new(Grants.All, null);

    /// <summary>Grants that the role names for the table and for none of its attributes. They allow nothing, because they would reach the keys.</summary>
    internal Grants Idle { get; init; }

    public bool IsSameAs(TablePermission other) => (Granted, Idle) == (other.Granted, other.Idle) && (Attributes is null ? other.Attributes is null
        : other.Attributes is { } named && named.Count == Attributes.Count && Attributes.All(attribute => named.TryGetValue(attribute.Key, out var grants) && grants == attribute.Value));

    /// <summary>Whether the table exists for the role. Without any grant on it, it does not.</summary>
    public bool Visible => (Granted | Idle) != Grants.None;

    /// <summary>
    /// Returns the grants in <paramref name="needed"/> that the role lacks on an attribute. The primary key has what any attribute has, because records
    /// could not be named without it.
    /// </summary>
    public Grants Missing(string attribute, bool isKey, Grants needed) =>
        Attributes is null ? Grants.None : needed & ~(isKey ? Granted : Attributes.GetValueOrDefault(attribute));

    /// <summary>Whether the attribute exists for the role. If the role lists attributes, only those with a grant do.</summary>
    public bool Knows(string attribute, bool isKey) =>
        Attributes is null || (isKey ? Granted & ~Grants.Delete : Attributes.GetValueOrDefault(attribute)) != Grants.None;

    /// <summary>A role that may only write or delete may choose records by their keys, and by no other attribute.</summary>
    public bool MayRead(string attribute, bool isKey) =>
        Missing(attribute, isKey, Grants.Read) == Grants.None && (isKey || (Granted & Grants.Read) != 0);

    /// <summary>Whether the role has these grants on every attribute, also on those that records have beyond the schema.</summary>
    internal bool HasWhole(Grants needed) => (needed & ~Granted) == 0 && (Attributes is null || needed == Grants.Delete);
}
