using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;

namespace Harper.Core.Search;

/// <summary>Stretches and single keys that together name every record that matches some conditions, and perhaps others.</summary>
/// <param name="Conditions">These conditions: each is the whole condition of a search or a part of its <c>and</c>.</param>
internal sealed record KeySource(ImmutableArray<SearchCondition> Conditions, ImmutableArray<Stretch> Stretches, ImmutableArray<RecordKey> Keys)
{
    /// <summary>The attribute whose own index has all the stretches; null: there is no such one.</summary>
    public AttributeDefinition? Attribute { get; init; }

    public string Text => string.Join(" or ", Stretches.Select(TextOf).Concat(Keys.IsEmpty ? [] : ["by key"]).Distinct().DefaultIfEmpty("nothing"));

    private static string TextOf(Stretch stretch) => stretch.Values == 0 ? "range of keys" : $"index {stretch.Name}";
}
