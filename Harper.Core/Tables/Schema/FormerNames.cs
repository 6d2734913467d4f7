using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Core.Records;

namespace Harper.Core.Schema;

/// <summary>
/// The names that attributes had before a rename, each with the present one, or with null if the attribute was dropped. Stored rows and the writes of a node
/// that was away still use them, so the table gives none of them to another attribute.
/// </summary>
internal static class FormerNames
{
    private const string Member = "formerNames";

    public static readonly ImmutableDictionary<string, string?> None = ImmutableDictionary<string, string?>.Empty;

    private static readonly ConditionalWeakTable<string, Renaming?> Known = [];

    /// <summary>Null: the table has neither former names nor <see cref="MissingValues"/>.</summary>
    public static Renaming? RenamingOf(TableDefinition table) =>
        table.NestedTypes is { } types ? Known.GetValue(types, RenamingIn) : null;

    public static bool AreSame(ImmutableDictionary<string, string?> one, ImmutableDictionary<string, string?> other) =>
        one.Count == other.Count && one.All(other.Contains);

    /// <param name="name">Null: the attribute is dropped.</param>
    public static ImmutableDictionary<string, string?> Adding(ImmutableDictionary<string, string?> former, string old, string? name)
    {
        var earlier = former.Where(pair => pair.Value == old).Select(pair => pair.Key);
        var next = former.SetItems(earlier.Append(old).Select(key => KeyValuePair.Create(key, name)));

        // An attribute may get one of its own former names back.
        return name is not null && next.GetValueOrDefault(name) == name ? next.Remove(name) : next;
    }

    /// <summary>The renames of both. Where they have given one attribute two names, the one that sorts first stays.</summary>
    public static ImmutableDictionary<string, string?> United(ImmutableDictionary<string, string?> own, ImmutableDictionary<string, string?> other)
    {
        // What is news comes first, because it may only continue a rename that both know: a to b here, and a and b to c there.
        var renames = other.Where(pair => pair.Value is not null);
        foreach (var (old, name) in renames.OrderBy(pair => own.ContainsKey(pair.Key)).ThenBy(pair => pair.Key, StringComparer.Ordinal))
        {
            var (here, there) = (own.GetValueOrDefault(old) ?? old, own.GetValueOrDefault(name!) ?? name!);
            if (here == there) continue;
            own = here == old || string.CompareOrdinal(here, there) > 0 ? Adding(own, here, there) : Adding(own, there, here);
        }

        return own;
    }

    /// <summary>The text for <see cref="TableDefinition.NestedTypes"/> with these names.</summary>
    public static string? AddTo(string? nestedTypes, ImmutableDictionary<string, string?> former)
    {
        if (former.IsEmpty && In(nestedTypes).IsEmpty) return nestedTypes;
        var root = JsonNode.Parse(nestedTypes ?? NestedColumnTypes.NoTypes)!;
        var sorted = former.OrderBy(pair => pair.Key, StringComparer.Ordinal);
        root[Member] = new JsonObject(sorted.Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));
        return root.ToJsonString();
    }

    /// <summary>The text may come from a peer, so what cannot be understood names nothing.</summary>
    public static ImmutableDictionary<string, string?> In(string? nestedTypes)
    {
        try
        {
            return nestedTypes?.Contains(Member, StringComparison.Ordinal) == true && JsonElement.Parse(nestedTypes).TryGetProperty(Member, out var all)
                ? all.EnumerateObject().ToImmutableDictionary(one => one.Name, one => one.Value.GetString())
                : None;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException)
        {
            return None;
        }
    }

    private static Renaming? RenamingIn(string nestedTypes)
    {
        var (former, missing) = (In(nestedTypes), MissingValues.In(nestedTypes));
        return former.IsEmpty && missing is [] ? null : new Renaming(former, missing);
    }
}
