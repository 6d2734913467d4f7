using System.Collections.Frozen;
using System.Runtime.CompilerServices;
using Harper.Core.Residency;

namespace Harper.Core.Schema;

/// <summary>The declared types of those attributes that can have <see cref="FormerValues"/>.</summary>
internal sealed class StoredTypes
{
    private static readonly ConditionalWeakTable<TableDefinition, StoredTypes> Known = [];

    private readonly Dictionary<string, string> _spelled = new(StringComparer.Ordinal);

    private StoredTypes(TableDefinition table)
    {
        var (nested, types) = (FieldType.Of(table), new Dictionary<string, FieldType>(StringComparer.Ordinal));
        foreach (var attribute in table.Attributes)
        {
            if (attribute is not { ComparedType: { } name, Assigned: AssignedTime.None or AssignedTime.ExpiresAt }) continue;
            var type = (nested?.GetValueOrDefault(attribute.Name) ?? new FieldType(name, false)).Innermost;
            if (table.Derived.Find(attribute.Name) is not null || (type.Fields is null && type.Name != "ID" && !DeclaredForm.Converts(type.Name))) continue;
            (types[attribute.Name], _spelled[attribute.Name]) = (type, string.Join(',', Spell(type, [])));
            Hash += StableHash.Of($"{attribute.Name}:{_spelled[attribute.Name]}");
        }

        ByName = types.ToFrozenDictionary(StringComparer.Ordinal);
    }

    /// <summary>For a list, the type of its elements.</summary>
    public FrozenDictionary<string, FieldType> ByName { get; }

    /// <summary>The same on all nodes that declare the same types; 0: there are none.</summary>
    public ulong Hash { get; }

    public static StoredTypes Of(TableDefinition table) => Known.GetValue(table, static table => new StoredTypes(table));

    /// <summary>The attributes that had another type, or none.</summary>
    public IEnumerable<string> ChangedSince(StoredTypes before) =>
        _spelled.Where(now => before._spelled.GetValueOrDefault(now.Key) != now.Value).Select(now => now.Key);

    /// <summary>Types whose values have the same forms are spelled alike, so that an Int that becomes a Float costs no look at the records.</summary>
    private static List<string> Spell(FieldType type, HashSet<string> met) =>
        type.Fields is not { } fields ? [TypedValue.IsNumber(type.Name) ? "number" : type.Name]
        : !met.Add(type.Name) ? [type.Name]
        : [.. fields.OrderBy(field => field.Key, StringComparer.Ordinal).SelectMany(field => Spell(field.Value.Innermost, met).Prepend(field.Key))];
}
