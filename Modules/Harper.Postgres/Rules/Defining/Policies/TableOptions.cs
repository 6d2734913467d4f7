using System.Text.Json;
using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>Reads where a table is to lie, and refuses what a table cannot keep whose writes the cluster does not decide.</summary>
internal static class TableOptions
{
    public const string LocalConstraints = $"{Constraints} = {Local}";

    private const string Constraints = "constraints", Local = "local", Residency = "residency", Export = "export", OfDatabase = "harper.";

    /// <summary>PostgreSQL's own options steer how it fills and cleans its files.</summary>
    private static readonly string[] OfFiles = ["fillfactor", "autovacuum_", "toast", "vacuum_", "parallel_workers", "log_autovacuum_", "oids"];

    /// <param name="database">A table that becomes eventually consistent takes its constraints option from there.</param>
    public static TableDeclaration Applied(TableDeclaration table, List<PgOption> options, bool isNew, DatabaseDeclaration? database = null)
    {
        var before = table.Placement;
        if (before.IsByCluster) table = table with { Placement = before with { LocalConstraints = database?.Placement.LocalConstraints } };
        if (options.Exists(option => option is { Name: "oids", Value: { } value } && PgText.Truth(value)))
            throw PgError.Of(PgError.NotServedState, "tables declared WITH OIDS are not supported");
        foreach (var (name, value) in options.Where(option => !Array.Exists(OfFiles, own => option.Name.StartsWith(own, StringComparison.Ordinal))))
        {
            table = name == Export ? table with { IsExported = value is not null && PgText.Truth(value) }
                : name == ReadLeaseOption.Field ? table with { ReadLeases = value is null ? null : PgText.Truth(value) }
                : name == CounterOption.Name ? CounterOption.Applied(table, value)
                : name is not (Consistency.Field or Residency or Constraints) ? throw PgError.BadArgument($"unrecognized parameter \"{SqlText.Short(name)}\"")
                : isNew || (name != Residency && before.Residency is null) ? table with { Placement = With(table.Placement, name, value) }
                : name == Residency ? throw PgError.NotServed("changing the residency of a table", "use the operation set_residency")
                : throw PgError.NotServed($"changing the {name} of a table", "create another one, and fill it with INSERT");
        }

        if (table.Placement.HasLocalConstraints) return table;
        if (options.Exists(option => option is { Name: Constraints, Value: Local }))
            throw PgError.BadArgument($"{LocalConstraints} needs {Consistency.Field} = {Consistency.Eventual}, and a table that is not sharded");
        if (!isNew && table.Placement.IsByCluster && !before.IsByCluster) table = CounterOption.Applied(table, list: null);
        return table with { Placement = table.Placement with { LocalConstraints = null } };
    }

    /// <summary>The placement options of ALTER DATABASE SET hold for the tables that are made afterwards.</summary>
    public static DatabaseDeclaration Applied(DatabaseDeclaration database, PgOption option) =>
        option.Name == OfDatabase + ReadLeaseOption.Field ? database with { ReadLeases = option.Value is null ? null : PgText.Truth(option.Value) }
        : option.Name is OfDatabase + Consistency.Field or OfDatabase + Residency or OfDatabase + Constraints
            ? database with { Placement = With(database.Placement, option.Name[OfDatabase.Length..], option.Value) }
            : throw PgError.NotServed($"ALTER DATABASE SET {SqlText.Short(option.Name)}", "set it in the connection");

    public static bool TurnsOnReadLeases(PgAlteration step) => step is PgAlteration.SetOptions set && set.Options.Exists(option =>
        option is { Name: ReadLeaseOption.Field or OfDatabase + ReadLeaseOption.Field, Value: { } value } && PgText.Truth(value));

    /// <param name="before">Null: the table is new.</param>
    /// <param name="isRewritten">Its rows would have to be written again.</param>
    public static void RefuseWhatCannotHold(DatabaseSchema schema, TableDeclaration? before, TableDeclaration table, bool isRewritten)
    {
        foreach (var key in table.ForeignKeys.Except(before?.ForeignKeys ?? []))
        {
            var parent = schema.Table(key.Table)!;
            if (!parent.Placement.HasConstraints) throw Refused("a foreign key to", parent);
            if (table.Placement.HasConstraints && table.Placement != parent.Placement)
                throw PgError.NotServed($"a foreign key from \"{table.Name}\" to \"{parent.Name}\"", "give both tables the same consistency");
        }

        CounterOption.RefuseInvalid(table);
        if (table.Placement.IsByCluster) return;
        if (table.IsMaterializedView) throw PgError.NotServed("an eventually consistent or sharded materialized view");
        if (table.ReadLeases == true) throw Refused("read leases for", table, canBeLocal: false);
        if (table.Placement.HasLocalConstraints) return;
        // A merge would combine the inputs of two nodes with the result of one.
        if (table.HasGenerated) throw Refused("a generated column in", table);
        if (table.Triggers is not null) throw Refused("a trigger on", table);
        if (!table.ForeignKeys.IsEmpty) throw Refused("a foreign key in", table);
        if (table.Columns.Any(column => column.MayDraw))
            throw Refused("a serial or an identity in", table);
        if (table.Indexes.Any(index => index.Role is not (IndexRole.Plain or IndexRole.PrimaryKey))) throw Refused("UNIQUE in", table);
        if (table is { PrimaryKey: not null, Key: TableDeclaration.HiddenKey })
            throw Refused("a primary key of several columns, or of this type, in", table);

        // Two nodes may each change one column rightly, and their changes are merged.
        if (table.Checks.Any(check => check.Condition.Columns.Length > 1)) throw Refused("a CHECK of several columns in", table);
        if (before is null or { Life.Began: 0 } || before.Placement != table.Placement) return;
        if (isRewritten) throw Refused("a change that rewrites the rows of", table);

        // A node that is away goes on taking rows by the rules that it knows.
        var isStricter = table.Checks.Length > before.Checks.Length
            || table.Checks.Any(check => !before.Checks.Any(old => old.Name == check.Name || old.Condition == check.Condition))
            || table.Columns.Any(column => column.IsRequired && !before.Columns.Any(old => old.Number == column.Number && old.IsRequired));
        if (isStricter) throw Refused("a later NOT NULL or CHECK in", table);
    }

    /// <summary>Comes before the check of replication filters, whose remedy would not help.</summary>
    public static void RefuseRenames(SchemaDraft draft)
    {
        foreach (var old in draft.OldNames.Values)
        {
            if (draft.Before.Table(old) is not { Placement.HasConstraints: false, Life.Began: > 0 }) continue;
            throw PgError.NotServed(
                $"renaming the eventually consistent table \"{old}\"",
                "a partitioned node may still write to the old name, so create a view with the new name instead");
        }
    }

    /// <summary>Earlier releases would ignore constraints and fences, and Harper nodes receive no SQL tables.</summary>
    public static void RefuseOtherReleases(ClusterVersion? cluster, RowConsequences rows)
    {
        var feature = rows.AddsLocalConstraints ? LocalConstraints : "changing the consistency of a table";
        if (rows.AddsLocalConstraints && cluster?.Running(ClusterVersion.NodeJs).ToList() is [_, ..] harper)
            throw PgError.NotServed($"{feature} beside the Harper node {string.Join(", ", harper)}", "replace or remove it first");
        if (cluster is null || cluster.IsAtLeast(ClusterVersion.V050)) return;
        var older = string.Join(", ", cluster.Before(ClusterVersion.V050).Concat(cluster.Unknown));
        throw PgError.NotServed($"{feature} while {older} may run a release before 0.5.0", "upgrade and connect all nodes");
    }

    /// <summary>A rule from <c>set_residency</c> is not in the declaration, so a conversion would discard it and copy the rows to all nodes.</summary>
    public static void RefuseShardedConversion(TableChange change, DatabaseCatalog catalog)
    {
        if (change is not { IsConversion: true, Before: { } before }) return;
        if (catalog.Find(new TableName(before.Life.Table))?.Residency?.Rule is not { } rule) return;
        if (!rule.IsOfApplication && rule.Placements.All(placement => placement.IsEverywhere)) return;
        throw PgError.NotServed(
            $"changing the consistency or constraints of the sharded table \"{before.Name}\"",
            "first store it on all nodes, with the operation set_residency and replicateTo=0");
    }

    private static OperationError Refused(string what, TableDeclaration table, bool canBeLocal = true)
    {
        var remedy = $"the table is eventually consistent, and this needs a table created WITH ({Consistency.Field} = '{Consistency.Cluster}')";
        if (canBeLocal) remedy += $", or WITH ({LocalConstraints}), which each node checks against its own rows";
        if (table.Placement.Residency is not null) remedy += "; such a table cannot be sharded";
        return PgError.NotServed($"{what} the table \"{table.Name}\"", remedy);
    }

    private static TablePlacement With(TablePlacement placement, string option, string? value)
    {
        if (option == Constraints)
        {
            if (value is not (null or Local or Consistency.Cluster)) throw PgError.BadArgument($"'{Constraints}' must be '{Local}' or '{Consistency.Cluster}'");
            return placement with { LocalConstraints = value == Local ? true : null };
        }

        if (option == Residency) return value is null ? placement with { Residency = null } : placement with { IsByCluster = false, Residency = RuleOf(value) };
        var isByCluster = Consistency.IsCluster(value ?? Consistency.Cluster) ?? throw PgError.BadArgument(Consistency.Choice);
        return placement with { IsByCluster = isByCluster, Residency = isByCluster ? null : placement.Residency };
    }

    private static string RuleOf(string json)
    {
        try
        {
            return ResidencyRule.Read(JsonElement.Parse(json)).Json;
        }
        catch (Exception wrong) when (wrong is JsonException or OperationError or InvalidOperationException)
        {
            throw PgError.BadArgument($"{Residency} takes a rule in JSON, such as '{{\"replicateTo\": 1}}': {wrong.Message}");
        }
    }
}
