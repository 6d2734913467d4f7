using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Permissions;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Records;

namespace Harper.Core.Sessions;

/// <summary>Table definitions as peers announce them to each other, and how this node's schema follows an announcement (R-P2P-11, R-TXN-19).</summary>
public static class SchemaAnnouncement
{
    /// <summary>The tables that a peer may know of, in name order.</summary>
    /// <param name="withOptions">The peer is one of ours.</param>
    public static ImmutableArray<AnnouncedTable> Of(DatabaseCatalog catalog, TableFilter filter, bool withOptions) =>
    [
        .. catalog.Tables.Values
            .Where(table => LocalTables.MayPass(catalog, table.Name, filter))
            .Where(table => table.Declaration is null || (withOptions && table.Residency is not null))
            .OrderBy(table => table.Name.Value, StringComparer.Ordinal)
            .Select(table => Of(table, withOptions, catalog.NameFreedAt(table))),
    ];

    /// <summary>
    /// What makes a peer create the database. Declared tables come as rows, so <see cref="HiddenTables.Schema"/> stands for them.
    /// </summary>
    /// <param name="withSchema">The peer knows declarations, if it is one of ours.</param>
    internal static ImmutableArray<AnnouncedTable> OfDatabase(DatabaseCatalog catalog, TableFilter filter, bool withOptions, bool withSchema)
    {
        var tables = Of(catalog, filter, withOptions).RemoveAll(table => table.Options is { IsDeclared: true });
        return withOptions && withSchema && !catalog.Schema.Declared.IsEmpty && !filter.IsNone
            ? tables.Add(new AnnouncedTable(HiddenTables.Schema, SchemaDefined: true, [])) : tables;
    }

    /// <summary>The edits after which this node's schema holds what was announced; empty when it does already.</summary>
    public static ImmutableArray<SchemaEdit> Edits(DatabaseCatalog? catalog, DatabaseName database, IEnumerable<AnnouncedTable> announced)
    {
        var edits = ImmutableArray.CreateBuilder<SchemaEdit>();
        foreach (var table in announced)
        {
            if (LocalTables.IsLocal(database, table.Table) || (HiddenTables.Has(table.Table) && catalog is not null)) continue;
            if (database.IsSystem && table.Options?.UsedKeys is { } text && catalog?.Find(SystemTables.Nodes)?.UsedKeys is { } own
                && own.With(UsedKeys.Parse(text).All) is var all && all != own) edits.Add(new SchemaEdit.NoteUsedKeys(all));
            if (catalog?.Find(table.Table) is { } known && (known.SchemaDefined || HasAll(known, table)) && !(table.Options?.Born > known.Born)
                && DeclaredRule.Of(table.Options?.NestedTypes).At <= DeclaredRule.Of(known.NestedTypes).At
                && !(table.Options?.Ruled > known.Ruled) && !TellsOfAgreement(known, table) && !(table.Options is { IsRouted: true } && known.Routing is null)
                && !(table.Options?.DroppedUpTo > known.DroppedUpTo) && !TellsOfWiderType(known, table) && !TellsOfRename(known, table)
                && !(table.Options is { Began: > 0 and var began } && began < known.Began) && ResidencyOf(table.Options)?.Supersedes(known.Residency) != true) continue;
            edits.Add(new SchemaEdit.EnsureTable(Spec(table), Declared: false));
        }

        return edits.DrainToImmutable();
    }

    /// <summary>The attributes of a table, under the names that they have on originals.</summary>
    internal static ImmutableArray<AnnouncedAttribute> ForOriginals(TableDefinition table) =>
    [
        .. table.Attributes.Where(attribute => table.Name != SystemTables.Nodes || !SystemTables.UndeclaredOnOriginals.Contains(attribute.Name))
            .Select(attribute => new AnnouncedAttribute(PrototypeNames.ThereOf(attribute.Name), attribute.Type, attribute.IsPrimaryKey)),
    ];

    private static AnnouncedTable Of(TableDefinition table, bool withOptions, double nameFreedAt) => new(
        table.Name, table.SchemaDefined,
        !withOptions ? ForOriginals(table) :
        [
            .. table.WithAllIndexes.Attributes.Select(attribute => new AnnouncedAttribute(
                attribute.Name, attribute.Type, attribute.IsPrimaryKey, attribute.Indexed, attribute.Nullable, (int)attribute.Assigned, attribute.Elements)
            { Born = attribute.Born, HasLeft = attribute.HasLeft, IsUnique = attribute.IsUnique, Unchecked = attribute.Unchecked.Name() }),
        ],
        withOptions
            ? new AnnouncedOptions(
                table.Incarnation, table.Sealed, table.Replicate, table.Audit, table.ExpirationSeconds, table.EvictionSeconds,
                table.ScanIntervalSeconds, table.Exported)
            {
                Born = table.Born, Began = table.Began, ExportPath = table.ExportPath, Derived = table.Derived.ToText(),
                Residency = table.Residency?.Rule.Json,
                ResidencyChanged = table.Residency?.Changed ?? 0,
                ResidencyLifts = table.Residency?.Lifts ?? 0,
                IsRouted = table.IsRouted,
                IsDeclared = table.Declaration is not null,
                NestedTypes = NestedColumnTypes.WithNestedTypes(table),
                Ruled = table.Ruled,
                HasNoTopics = table.HasNoTopics,
                AgreedSince = table.AgreedSince,
                DroppedUpTo = table.DroppedUpTo,
                NameFreedAt = nameFreedAt,
                UsedKeys = table.UsedKeys.ToText(),
            }
            : null);

    private static TableResidency? ResidencyOf(AnnouncedOptions? options) =>
        options?.Residency is { } rule ? new TableResidency(ResidencyRule.Parse(rule), options.ResidencyChanged) { Lifts = options.ResidencyLifts } : null;

    private static bool TellsOfAgreement(TableDefinition known, AnnouncedTable table) => table.Options is { } options && Commit.AgreementRules.IsNews(
        known, options.AgreedSince, options.Ruled, table.Attributes.Where(attribute => attribute.IsUnique).Select(attribute => attribute.Name));

    private static bool TellsOfWiderType(TableDefinition known, AnnouncedTable table) => table.Options is { } options && table.Attributes.Any(
        attribute => known.TakesWiderType(attribute.Name, UncheckedTypes.Of(attribute.Unchecked), options.Born, attribute.Born));

    private static bool TellsOfRename(TableDefinition known, AnnouncedTable table) =>
        FormerNames.In(table.Options?.NestedTypes) is { IsEmpty: false } theirs && !FormerNames.AreSame(theirs, FormerNames.In(known.NestedTypes));

    private static bool HasAll(TableDefinition known, AnnouncedTable table)
    {
        foreach (var attribute in table.Attributes)
            if (known.Find(attribute.Name) is not { } here || here.Born < attribute.Born) return false;
        return true;
    }

    /// <summary>Originals do not say which attributes the node fills with times, so these are known by their names.</summary>
    internal static AssignedTime AssignedTo(AnnouncedAttribute attribute, bool isStated) =>
        isStated ? Enum.IsDefined((AssignedTime)attribute.Assigned) ? (AssignedTime)attribute.Assigned : AssignedTime.None
        : attribute.Name switch
        {
            "__createdtime__" => AssignedTime.Created,
            "__updatedtime__" => AssignedTime.Updated,
            _ => AssignedTime.None,
        };

    internal static TableSpec Spec(AnnouncedTable table)
    {
        var key = "id";
        foreach (var attribute in table.Attributes)
            if (attribute.IsPrimaryKey) key = attribute.Name;
        var attributes = table.Attributes.Select(attribute => new AttributeDefinition(
            0, attribute.Name, attribute.Type,
            // Tables that get their attributes by writing have every attribute indexed. Of a declared table, originals do not say which attributes are.
            attribute.Indexed ?? (!table.SchemaDefined && !attribute.IsPrimaryKey), attribute.IsPrimaryKey, attribute.Nullable ?? true,
            AssignedTo(attribute, table.Options is not null), attribute.Elements)
        { Born = attribute.Born, HasLeft = attribute.HasLeft, IsUnique = attribute.IsUnique, Unchecked = UncheckedTypes.Of(attribute.Unchecked) });
        var (columns, nestedTypes) = NestedColumnTypes.Apart([.. attributes], table.Options?.NestedTypes);
        var spec = new TableSpec(table.Table, key, columns) { SchemaDefined = table.SchemaDefined };
        return table.Options is not { } options
            ? spec
            : spec with
            {
                Sealed = options.Sealed, Audit = options.Audit, ExpirationSeconds = options.ExpirationSeconds,
                EvictionSeconds = options.EvictionSeconds, ScanIntervalSeconds = options.ScanIntervalSeconds, Exported = options.Exported,
                Born = options.Born, Began = options.Began,
                ExportPath = options.ExportPath, Derived = DerivedAttributes.Parse(options.Derived),
                Residency = ResidencyOf(options),
                IsRouted = options.IsRouted,
                IsDeclared = options.IsDeclared,
                NestedTypes = nestedTypes,
                Ruled = options.Ruled,
                HasNoTopics = options.HasNoTopics,
                AgreedSince = options.AgreedSince,
                DroppedUpTo = options.DroppedUpTo,
                NameFreedAt = options.NameFreedAt,
            };
    }
}
