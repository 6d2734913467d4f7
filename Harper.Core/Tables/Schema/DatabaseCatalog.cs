using System.Collections.Frozen;
using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Schema;

/// <summary>All tables of a database as of one commit.</summary>
public sealed record DatabaseCatalog(DatabaseName Database, FrozenDictionary<TableName, TableDefinition> Tables)
{
    /// <summary>Tables that were dropped here, as they last were. The log still has changes to them, for peers that have these tables (R-NRP-05).</summary>
    public FrozenDictionary<TableName, TableDefinition> Dropped { get; init; } = FrozenDictionary<TableName, TableDefinition>.Empty;

    /// <summary>What SQL has declared. Each table of it is among <see cref="Tables"/>.</summary>
    internal DatabaseSchema Schema { get; init; } = DatabaseSchema.None;

    /// <summary>The <see cref="HiddenTables"/>, which replicate and which no client sees.</summary>
    internal FrozenDictionary<TableName, TableDefinition> Hidden { get; init; } = FrozenDictionary<TableName, TableDefinition>.Empty;

    /// <summary>The names of the strict tables that were dropped here, also of those whose name a later table has.</summary>
    internal FrozenSet<TableName> OnceStrict { get; init; } = FrozenSet<TableName>.Empty;

    /// <summary>Some table is spread, so that rows may be partial (rule 29).</summary>
    public bool HasSpreadTables { get; } = Tables.Values.Any(table => table.Residency is not null);

    internal bool HasStrictTables { get; } = Tables.Values.Any(table => table.IsStrict);

    internal TableDefinition[] DroppedAlone { get; } = [.. Tables.Values.Where(table => table.WasDroppedAlone)];

    internal bool HasRoutedTables { get; } = Tables.Values.Any(table => table.IsRouted);

    internal bool HasIndexBuilds => Tables.Values.Concat(Hidden.Values).Any(table => !table.Builds.IsEmpty);

    internal bool HasOnlineChanges => Schema.HasOnlineChanges || !Schema.IntentTables.IsEmpty;

    /// <summary>Some table, which may be dropped by now, was renamed without a rewrite.</summary>
    internal bool HasRenamedTables { get; init; }

    /// <summary>The last log position from which writes were withdrawn since the start. Copies of such entries in memory are outdated.</summary>
    internal double WithdrawnTo { get; init; }

    /// <summary>The database has had a counter column or an exact increment, which a release before 0.5.0 would misread (ADR 67).</summary>
    internal bool NeedsRelease5 { get; init; }

    /// <summary>The version of the declaration that a node needs before it creates this table, whose name a renamed table may have had; 0: none.</summary>
    internal double NameFreedAt(TableDefinition table) =>
        HasRenamedTables && table.Declaration is null ? Schema.Versions.GetValueOrDefault(TableDeclaration.RowKeyOf(table.Name.Value)) : 0;

    internal bool HasFormerNames { get; } = Tables.Values.Any(table => FormerNames.RenamingOf(table) is not null);

    /// <summary>The cluster decides the writes to some table (rule 39).</summary>
    internal bool HasAgreedTables { get => field || Hidden.Count > 0; } = Tables.Values.Any(table => table.IsAgreed);

    /// <summary>Whether this node grants some of the database's locks itself.</summary>
    internal bool HasLocalLocks { get => field || Schema.IsActiveActive; } = Tables.Values.Any(table => table.HasLocalConstraints);

    /// <summary>Whether only DDL and the refresh of a materialized view need the leader.</summary>
    internal bool IsFullyLocal { get => field && Schema.IsActiveActive; } =
        Tables.Values.All(table => !table.IsAgreed || table.Declaration is { IsMaterializedView: true });

    /// <inheritdoc cref="PlacementPolicy.Of(IEnumerable{TableDefinition})"/>
    internal PlacementPolicy Policy { get; } = PlacementPolicy.Of(Tables.Values);

    /// <summary>The tables that lack a feature.</summary>
    internal IEnumerable<TableDefinition> Lacking(TableFeature feature) => Policy.Allows(feature) ? [] : Tables.Values.Where(table => !table.Allows(feature));

    /// <inheritdoc cref="DatabaseDeclaration.IsDropped"/>
    internal bool IsDropped => Tables.Count == 0 && Schema.Database.IsDropped;

    public TableDefinition? Find(TableName table) => Tables.GetValueOrDefault(table);

    /// <summary>
    /// Installing a snapshot gives every table a new ID and incarnation (ADR 51). This maps the old incarnations to the new ones.
    /// Null: none was installed since the database was opened.
    /// </summary>
    internal ImmutableDictionary<Guid, Guid>? Successors { get; init; }

    /// <summary>Whether the IDs in a definition are from before a snapshot was installed.</summary>
    internal bool IsOutdated(TableDefinition table) =>
        Successors is not null && Successors.ContainsKey(table.Incarnation) && FindStored(table.Name)?.Incarnation != table.Incarnation;

    /// <summary>The present definition of the same table; null: it was dropped.</summary>
    internal TableDefinition? FindSame(TableDefinition table) =>
        FindStored(table.Name) is { } now && (IsOutdated(table) ? now.Incarnation == Successors![table.Incarnation] : now.Id == table.Id) ? now : null;

    /// <summary>The definition itself, unless its IDs are outdated.</summary>
    internal TableDefinition Current(TableDefinition table) => !IsOutdated(table) ? table : FindSame(table) ?? throw Gone(table.Name);

    /// <summary>If a rewrite has replaced the table, a SQL client must retry its transaction.</summary>
    private Operations.OperationError Gone(TableName table) => FindStored(table) is null
        ? Operations.OperationError.NotFound($"Table '{Database}.{table}' was dropped")
        : new(404, $"Table '{Database}.{table}' was dropped or rewritten while the request ran: retry it") { Sql = ("40001", null) };

    /// <summary>Finds a hidden table too.</summary>
    internal TableDefinition? FindStored(TableName table) => Find(table) ?? Hidden.GetValueOrDefault(table);

    /// <summary>The table that has the rows which were written under this name, which may be that of its stage. It keeps that name.</summary>
    internal TableDefinition? FindRows(TableName table) => FindStored(table)
        ?? (Find(HiddenTables.TargetOf(table)) is { } swapped && swapped.Declaration?.Life.Stage == table.Value ? swapped with { Name = table } : null);

    /// <summary>Finds the table that a log entry names, even if it was dropped here.</summary>
    public TableDefinition? FindInLog(TableName table) => FindStored(table) ?? Dropped.GetValueOrDefault(table);
}
