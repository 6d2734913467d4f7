using System.Collections.Immutable;

namespace Harper.Core.Schema;

/// <summary>
/// Finds an attribute of a table by name. A table may have thousands of attributes, and a record may name as many, so a dictionary is kept for large tables. It
/// is only a cache, so all instances count as equal. A definition that is made from another one shares the instance, and the dictionary is built anew when the
/// attributes differ. Safe for any thread.
/// </summary>
internal sealed class AttributeLookup : IEquatable<AttributeLookup>
{
    /// <summary>Up to this number, comparing name by name is faster.</summary>
    private const int Few = 16;

    private volatile Known? _known;

    public AttributeDefinition? Find(ImmutableArray<AttributeDefinition> attributes, string name)
    {
        if (attributes.Length > Few)
        {
            var known = _known;
            if (known is null || known.Of != attributes) _known = known = new Known(attributes, attributes.ToDictionary(attribute => attribute.Name, StringComparer.Ordinal));
            return known.ByName.GetValueOrDefault(name);
        }

        foreach (var candidate in attributes)
            if (string.Equals(candidate.Name, name, StringComparison.Ordinal)) return candidate;
        return null;
    }

    public bool Equals(AttributeLookup? other) => other is not null;

    public override bool Equals(object? obj) => obj is AttributeLookup;

    public override int GetHashCode() => 0;

    private sealed record Known(ImmutableArray<AttributeDefinition> Of, Dictionary<string, AttributeDefinition> ByName);
}
