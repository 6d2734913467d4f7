using System.Collections.Immutable;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Adds attributes to tables without a declared schema when a record uses a new name. They are indexed from the first value on (R-SCH-08).</summary>
internal static class DynamicAttributes
{
    /// <summary>A table keeps taking records with more names than this, but no longer lists or indexes them.</summary>
    public const int MaxAttributes = 10_000;

    /// <summary>Whether records may have names that the table does not list. It goes by the ids, because a drop makes room but lists nothing.</summary>
    public static bool WasFull(TableDefinition table) => table is { SchemaDefined: false, Attributes: [.., { Id: >= MaxAttributes }] };

    /// <summary>Whether a name in a record of such a table is one that it had no room for.</summary>
    public static bool IsUnlisted(TableDefinition table, string name) => table.Find(name) is null && table.DroppedNames?.Contains(name) != true;

    /// <summary>The definition that readers get. An attribute that has become a derived one has no index there, since that holds old values.</summary>
    public static TableDefinition ForReaders(StoredTable table)
    {
        var definition = table.Definition;
        if (!table.DroppedAttributes.IsEmpty && WasFull(definition))
            definition = definition with { DroppedNames = [.. table.DroppedAttributes.Select(dropped => dropped.Name)] };
        return definition.Derived.Items.IsEmpty || !definition.Attributes.Any(IsStale) ? definition
            : definition with { Attributes = [.. definition.Attributes.Select(one => IsStale(one) ? one with { Indexed = false } : one)] };

        bool IsStale(AttributeDefinition attribute) => attribute.Indexed && table.Definition.Derived.Find(attribute.Name) is not null;
    }

    /// <summary>Adds the attributes that the changes use and their tables lack. Returns them as <c>table.attribute</c>.</summary>
    public static ImmutableArray<string> Add(CommitGroup group, TransactionChanges changes)
    {
        ImmutableArray<string>.Builder? added = null;
        for (var i = 0; i < changes.Count; i++)
            if (changes.Row(i) is { } row)
                Add(group, row.Table, changes[i], ref added);
        return added?.DrainToImmutable() ?? [];
    }

    /// <summary>Adds the attributes of a peer's transaction, which may come late or a second time.</summary>
    public static void Add(CommitGroup group, TransactionChanges changes, Stamp stamp)
    {
        ImmutableArray<string>.Builder? added = null;
        for (var i = 0; i < changes.Count; i++)
            if (changes.Row(i) is { } row)
                Add(group, row.Table, changes[i], stamp, ref added);
    }

    /// <summary>The values of a dropped attribute stay in rows and logs, so a change from before the drop must not bring the attribute back.</summary>
    public static void Add(CommitGroup group, TableState table, in Change change, Stamp stamp, ref ImmutableArray<string>.Builder? added) =>
        Add(group, table, change, ref added, table.Stored.DroppedAttributes.IsEmpty ? null : DroppedSince(table, stamp));

    /// <param name="isLeftOut">Says which names are not added; null: all are.</param>
    public static void Add(
        CommitGroup group, TableState table, in Change change, ref ImmutableArray<string>.Builder? added, Predicate<string>? isLeftOut = null)
    {
        if (change.Kind == ChangeKind.Delete) return;
        if (change.Value.Shape is { NamesHolders: true } or { IsReferral: true }) ResidencyResolution.Spread(group, table);
        if (table.Definition.SchemaDefined) return;
        if (table.Plan(change.Value.Shape).HasUnknown) Learn(group, table, change.Value.Shape, ref added, isLeftOut);
    }

    private static Predicate<string> DroppedSince(TableState table, Stamp stamp) => name => table.Stored.FindDropped(name)?.Life.At >= stamp.Version;

    private static void Learn(CommitGroup group, TableState table, Shape shape, ref ImmutableArray<string>.Builder? added, Predicate<string>? isLeftOut)
    {
        var room = Math.Min(MaxAttributes - table.Definition.Attributes.Length, StoreKeys.MaxAttributeId - table.Stored.LastAttributeId);
        if (room <= 0) return;
        var fresh = new List<AttributeDefinition>();
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var name in shape.Names)
        {
            if (fresh.Count >= room) break;
            if (isLeftOut?.Invoke(name) == true || name == DeviceEdit.Attribute || table.Renaming?.Former.ContainsKey(name) == true) continue;
            if (table.Definition.Find(name) is null && name is not (Placement.Attribute or Referral.Attribute) && names.Add(name)) fresh.Add(new AttributeDefinition(0, name, Indexed: true));
        }

        TableChanges.AddAttributes(group, table, fresh);
        foreach (var attribute in fresh) (added ??= ImmutableArray.CreateBuilder<string>()).Add($"{table.Name}.{attribute.Name}");
    }
}
