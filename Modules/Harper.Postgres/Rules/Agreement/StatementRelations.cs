using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Sql.Postgres;

/// <summary>What a statement names, which decides what it asks of the leader. Sessions share it, so it reads no rows.</summary>
internal sealed class StatementRelations
{
    public StatementRelations(PgStatement statement, PgCatalog catalog)
    {
        var named = ViewLowering.RelationsOf(statement, catalog);
        All = named.ConvertAll(one => one.Relation);
        Mentions = named.ConvertAll(one => (ReferenceEquals(one.Reader, statement) ? null : one.Reader, one.Position));
        LocalTables = [.. All.OfType<PgTable>().Where(one => one.Definition.HasLocalConstraints).GroupBy(one => one.Database)];
        if (statement is PgStatement.Write write)
        {
            Target = catalog.Find(write.Table.Path) is PgTable { Definition.HasLocks: true } table ? table : null;
            MixesLockTables = Target is { Definition.IsAgreed: false } && All.Exists(one => one is PgTable { Definition.IsAgreed: true });
            IsStepwise = write is PgStatement.WithWrites
                || (Target is not null && TriggerReach.MayFire(write, Target.Definition.Declaration, catalog.SchemaOf(Target.Database.Value)));
            if (write is PgStatement.WithWrites several) OtherTargets = [.. several.Writes.Select(one => catalog.Find(one.Table.Path)).OfType<PgTable>()];
            IsByKey = Target is not null && !statement.LocksRows && NarrowStatements.IsByKey(statement, Target);
            OnlyInserts = Target is not null && NarrowStatements.OnlyInserts(statement, Target);
        }
        else if (!statement.LocksRows && All is [PgTable first, ..] && All.TrueForAll(relation => IsDeclaredIn(relation, first.Database)))
        {
            OnlyReads = first.Database;

            // Computed attributes may read other tables.
            var tables = All.ConvertAll(relation => ((PgTable)relation!).Definition);
            if (tables.TrueForAll(table => table.Derived.Items.IsEmpty)) ReadTables = [.. tables.Select(table => table.Name).Distinct()];
        }
    }

    /// <summary>Includes what views name. A name that means nothing gives null.</summary>
    public List<PgRelation?> All { get; }

    /// <summary>For each of <see cref="All"/>, the query of the view that names it, if any, and its index in <see cref="PgStatement.Tables"/>.</summary>
    public List<(PgStatement? View, int Position)> Mentions { get; }

    /// <summary>The table that the statement writes, if that has locks.</summary>
    public PgTable? Target { get; }

    /// <summary>The tables whose locks this node grants.</summary>
    public IGrouping<DatabaseName, PgTable>[] LocalTables { get; } = [];

    /// <summary>It reads a strongly consistent table, but the grants for its target do not catch up with the leader.</summary>
    public bool MixesLockTables { get; }

    /// <summary>The tables of its writes within WITH.</summary>
    public PgTable[] OtherTargets { get; } = [];

    /// <inheritdoc cref="WriteLowering.IsStepwise"/>
    public bool IsStepwise { get; }

    /// <inheritdoc cref="NarrowStatements.IsByKey"/>
    public bool IsByKey { get; }

    /// <inheritdoc cref="NarrowStatements.OnlyInserts"/>
    public bool OnlyInserts { get; }

    /// <summary>Set if the statement takes no locks, and names only strongly consistent tables that SQL has created in this database.</summary>
    public DatabaseName? OnlyReads { get; }

    /// <summary>The tables of <see cref="OnlyReads"/>. Empty if reading them can involve others.</summary>
    public ImmutableArray<TableName> ReadTables { get; } = [];

    private static bool IsDeclaredIn(PgRelation? relation, DatabaseName database) =>
        relation is PgTable { Definition: { IsAgreed: true, Declaration.IsMaterializedView: false } } table && table.Database == database;
}
