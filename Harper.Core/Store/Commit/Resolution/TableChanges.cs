using System.Collections.Immutable;
using Harper.Core.Conflicts;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Commit;

/// <summary>The steps that schema edits are made of. Each can be undone with its request.</summary>
internal static class TableChanges
{
    /// <summary>
    /// Returns the table. Creates it when a peer's rows name a table that was never announced. Returns null when the table was dropped here and no newer one
    /// was announced.
    /// </summary>
    public static TableState? FindOrMake(CommitGroup group, TableName name)
    {
        if (group.State.FindRows(name) is { } table) return table;
        return group.State.Dropped.ContainsKey(name) ? null
            : HiddenTables.Has(name) ? SchemaFollowing.Make(group, name)
            : Create(group, new TableSpec(name, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true)]), declared: false);
    }

    /// <summary>
    /// Creates a table that a user or a schema file of this node asks for. Nodes that dropped a table of this name get the new one (R-NRP-05).
    /// </summary>
    public static TableState MakeAnew(CommitGroup group, TableSpec spec, bool declared) =>
        Create(group, spec with { Born = Birth(group, group.State.Dropped.GetValueOrDefault(spec.Name)?.Stored.Life ?? default) }, declared);

    /// <summary>
    /// Returns a time of creation later than that of the dropped table or attribute, even if the clock that set the old time was ahead of this one.
    /// </summary>
    private static double Birth(CommitGroup group, DroppedLife before) => Math.Max(group.NextVersion, Math.BitIncrement(before.Born));

    public static TableState Create(CommitGroup group, TableSpec spec, bool declared)
    {
        var state = group.State;
        var named = spec.Attributes.Any(attribute => attribute.Name == spec.PrimaryKey)
            ? spec.Attributes : spec.Attributes.Insert(0, new AttributeDefinition(0, spec.PrimaryKey, IsPrimaryKey: true));
        var attributes = named.Select((attribute, i) => attribute with { Id = i + 1, IsPrimaryKey = attribute.Name == spec.PrimaryKey }).ToImmutableArray();
        var droppedUpTo = Math.Max(spec.DroppedUpTo, state.Dropped.GetValueOrDefault(spec.Name)?.Definition.DroppedUpTo ?? 0);
        var began = DroppedLife.Beginning(state.Dropped.ContainsKey(spec.Name) ? spec.Born : spec.Began, group.Now, state.Settings.MaxClockAheadMs);
        var definition = new TableDefinition
        {
            Id = ++state.LastTableId,
            Name = spec.Name,
            PrimaryKey = spec.PrimaryKey,
            Incarnation = state.NewGuid(),
            Born = spec.Born,
            Ruled = spec.Ruled,
            WasDroppedAlone = state.Dropped.GetValueOrDefault(spec.Name)?.Definition is { WasDroppedAlone: true, IsEndedByDecision: false },
            WasDropReplicated = state.Dropped.GetValueOrDefault(spec.Name)?.Definition is { WasDropReplicated: true } or { IsEndedByDecision: true },
            DroppedUpTo = droppedUpTo,

            // Whatever the clocks say, the changes up to a committed drop or rename belong to the earlier table of this name.
            Began = Math.Max(began, droppedUpTo),
            Attributes = attributes,
        };
        var table = new TableState(new StoredTable(WithOptions(definition, spec), declared, attributes.Length, [], null), state.Origins)
        {
            MadeAgainAt = state.Dropped.ContainsKey(spec.Name) ? group.Now : 0,
        }.WatchedIn(state);
        state.ById[table.Id] = table;
        state.Tables.Add(spec.Name, table);
        state.NewestTable = Math.Max(state.NewestTable, spec.Born);
        state.Dropped.Remove(spec.Name, out var before);
        group.ChangedTables.Add(table);
        group.SchemaChanged = true;
        group.OnUndo(() =>
        {
            state.Tables.Remove(spec.Name);
            state.ById.TryRemove(table.Id, out _);
            if (before is not null) state.Dropped.Add(spec.Name, before);
            group.ChangedTables.Remove(table);
        });
        return table;
    }

    public static TableDefinition WithOptions(TableDefinition definition, TableSpec spec) => definition with
    {
        SchemaDefined = spec.SchemaDefined,
        Sealed = spec.Sealed,
        Replicate = spec.Replicate,
        Audit = spec.Audit,
        ExpirationSeconds = spec.ExpirationSeconds,
        EvictionSeconds = spec.EvictionSeconds,
        ScanIntervalSeconds = spec.ScanIntervalSeconds,
        Exported = spec.Exported,
        HasNoTopics = spec.HasNoTopics,
        ExportPath = spec.ExportPath,
        Derived = spec.Derived,
        NestedTypes = spec.NestedTypes,
    };

    public static void Become(CommitGroup group, TableState table, StoredTable next)
    {
        var (before, gotEchoes) = (table.Stored, table.Rules.GetsEchoes);
        table.Become(next);
        if (table.Rules.GetsEchoes && !gotEchoes) RepeatedChanges.OnSpread(group, table);
        group.State.NewestTable = Math.Max(group.State.NewestTable, next.Definition.Born);
        group.ChangedTables.Add(table);
        group.SchemaChanged = true;
        group.OnUndo(() => table.Become(before));
    }

    public static void NoteUsedKeys(CommitGroup group, TableState table, UsedKeys keys)
    {
        var all = table.Definition.UsedKeys.With(keys.All);
        if (all != table.Definition.UsedKeys) Become(group, table, table.Stored with { Definition = table.Definition with { UsedKeys = all } });
    }

    /// <summary>Adds the attribute under the next id. Rows may hold values of it already: then its index is built from them.</summary>
    public static void AddAttribute(CommitGroup group, TableState table, AttributeDefinition attribute) => AddAttributes(group, table, [attribute]);

    /// <summary>
    /// Adds many attributes at once. Each change copies the table's definition, so one by one thousands of names would copy it thousands of times.
    /// </summary>
    /// <param name="attributes">None of them is in the table, no name twice.</param>
    public static void AddAttributes(CommitGroup group, TableState table, IReadOnlyCollection<AttributeDefinition> attributes)
    {
        if (attributes.Count == 0) return;
        var stored = table.Stored;
        var definition = stored.Definition;
        var all = ImmutableArray.CreateBuilder<AttributeDefinition>(definition.Attributes.Length + attributes.Count);
        all.AddRange(definition.Attributes);
        var toIndex = new List<AttributeDefinition>();
        var last = stored.LastAttributeId;
        var hasLeftovers = IndexBuilding.HasLeftovers(group.State.Store, table);
        foreach (var attribute in attributes)
        {
            var dropped = stored.FindDropped(attribute.Name);
            var added = attribute with { Id = ++last, Born = dropped is null || attribute.Born > 0 ? attribute.Born : Birth(group, dropped.Life) };

            // While a table had a schema, it listed no new names.
            var mayHaveValues = definition.SchemaDefined || dropped is not null || last > DynamicAttributes.MaxAttributes
                || ((stored.Declared || definition.Ruled > 0) && table.StoredShapes.MayName(attribute.Name));
            all.Add(added);
            if (added is { Indexed: true, IsPrimaryKey: false } && (mayHaveValues || hasLeftovers)) toIndex.Add(added);
            else if (!mayHaveValues) table.Surveying.NoteAbsent(group, added);
        }

        Become(group, table, stored with
        {
            Definition = definition with { Attributes = all.DrainToImmutable() },
            LastAttributeId = last,
            DroppedAttributes = stored.DroppedAttributes.IsEmpty ? [] : stored.DroppedAttributes.RemoveAll(dropped => attributes.Any(attribute => attribute.Name == dropped.Name)),
        });
        foreach (var added in toIndex) IndexBuilding.Build(group, table, added);
    }

    public static void ReplaceAttribute(CommitGroup group, TableState table, AttributeDefinition before, AttributeDefinition after)
    {
        var definition = table.Definition;
        Become(group, table, table.Stored with { Definition = definition with { Attributes = definition.Attributes.Replace(before, after) } });
        if (after is { Indexed: true, IsPrimaryKey: false } && !before.Indexed) IndexBuilding.Build(group, table, after);
    }

    public static void DropAttribute(CommitGroup group, TableState table, AttributeDefinition attribute)
    {
        var stored = table.Stored;
        var definition = stored.Definition;
        Become(group, table, stored with
        {
            Definition = definition with { Attributes = definition.Attributes.Remove(attribute) },
            DroppedAttributes = stored.DroppedAttributes.Add(new DroppedAttribute(attribute.Name, new DroppedLife(Math.Max(attribute.Born, definition.Born), group.NextVersion))),
        });
        group.Removes = true;
        group.State.NoteUnlogged(table.Name);
        group.RemoveRange(Family.Index, StoreKeys.Attribute(table.Id, attribute.Id));
    }

    public static void Drop(CommitGroup group, TableState table, bool isReplicated = false)
    {
        var state = group.State;
        var hidden = state.Dropped.GetValueOrDefault(table.Name);
        var definition = table.Definition with { WasDropReplicated = isReplicated };
        Become(group, table, table.Stored with { Definition = definition, DroppedAt = group.NextVersion });
        state.Tables.Remove(table.Name);
        state.Dropped[table.Name] = table;
        group.Removes = true;
        group.RemoveRange(Family.Rows, StoreKeys.Table(table.Id));
        group.RemoveRange(Family.Index, StoreKeys.Table(table.Id));
        group.RemoveRange(Family.Index, Routing.PassingIndex.PrefixOf(table.Id));
        if (state.Format >= MetaKeys.RoutedFormat) group.RemoveRange(Family.Index, Edges.GivenMarks.PrefixOf(table.Id));
        group.RemoveRange(Family.Index, KeptConflicts.PrefixOf(table.Id));
        if (group.State.Format >= MetaKeys.CounterFormat) group.RemoveRange(Family.Index, Constraints.ViolationStore.PrefixOf(table.Id));
        if (table.HasSumDates) group.RemoveRange(Family.Index, SumDates.PrefixOf(table.Id));
        if (state.Format >= MetaKeys.MessageFormat) group.RemoveRange(Family.Index, KeptProperties.PrefixOf(table.Id));
        group.OnUndo(() =>
        {
            state.Tables[table.Name] = table;
            state.Dropped.Remove(table.Name);
            if (hidden is not null) state.Dropped[table.Name] = hidden;
        });
    }
}
