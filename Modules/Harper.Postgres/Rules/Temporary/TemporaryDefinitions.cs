using Harper.Core.Identity;
using Harper.Core.Permissions;
using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.PgDefinition;
using static Harper.Core.Sql.Postgres.TemporaryObjects;

namespace Harper.Core.Sql.Postgres;

/// <summary>The rules of DDL on temporary objects. Above all, nothing that is stored may depend on one.</summary>
internal static class TemporaryDefinitions
{
    /// <summary>The table option that stands for the ON COMMIT clause.</summary>
    public const string OnCommitOption = "ON COMMIT";

    /// <summary>The path of a relation that is created with TEMPORARY.</summary>
    public static PgName[] PathOf(PgName[] written) => written is [_] or [.., { Value: Alias or SchemaName }, _]
        ? [new PgName(Alias), written[^1]]
        : throw PgError.Of("42P16", "cannot create temporary relation in non-temporary schema");

    /// <summary>Parses what follows ON COMMIT.</summary>
    public static PgOption ParseOnCommit(PgTokens tokens)
    {
        var action = tokens.Take("drop") ? OnCommitAction.Drop
            : tokens.Take("delete", "rows") ? OnCommitAction.DeleteRows
            : tokens.Take("preserve", "rows") ? OnCommitAction.PreserveRows : throw tokens.Unexpected();
        return new PgOption(OnCommitOption, action.ToString());
    }

    public static bool CreatesOne(PgDefinition statement, PgSettings settings)
    {
        if (statement is not (CreateTable or CreateTableAs or CreateView or CreateSequence)) return false;
        var schema = Definitions.NewPathOf(statement) is [.., var named, _] ? named.Value : settings.Path.FirstOrDefault();
        return schema is Alias or SchemaName;
    }

    /// <summary>Whether a statement changes existing relations, and all of them are temporary.</summary>
    public static bool ChangesOnlyThem(PgDefinition statement, PgCatalog catalog)
    {
        List<PgName[]> targets = statement switch
        {
            CreateIndex create => [create.Table],
            Alter { Kind: PgKind.Table or PgKind.Index or PgKind.View or PgKind.Sequence } alter => [alter.Name],
            Drop { Kind: PgKind.Table or PgKind.Index or PgKind.View or PgKind.Sequence } drop => drop.Objects,
            Truncate truncate => truncate.Objects,
            _ => [],
        };
        return targets is not [] && targets.TrueForAll(path => path is [{ Value: Alias }, _]
            || (catalog.HasTemporary && SchemaDraft.HomeOfRelation(catalog, path) is { Prefix: Prefix }));
    }

    /// <summary>Marks a new table as temporary if it is in the temporary schema.</summary>
    public static TableDeclaration Marked(SchemaDraft draft, TableDeclaration table, List<PgOption> options)
    {
        var written = options.Find(option => option.Name == OnCommitOption);
        if (!draft.IsTemporary(table.Name)) return written is null ? table : throw PgError.Of("42P16", "ON COMMIT can only be used on temporary tables");
        var action = Enum.TryParse<OnCommitAction>(written?.Value, out var named) ? named : OnCommitAction.PreserveRows;
        return table with { Placement = TablePlacement.Agreed, OnCommit = action };
    }

    public static void Check(SchemaDraft draft, PgDefinition statement)
    {
        if (!draft.Catalog.HasTemporary) return;
        var changes = draft.Schema.ChangesSince(draft.Before);
        if (statement is Alter { Kind: not PgKind.Type, Steps: [PgAlteration.Rename { IsOfSchema: true }] }
            && changes.Exists(change => change is (null, _) or (_, null) && draft.IsTemporary((change.After ?? change.Before)!.Name)))
            throw PgError.Of(PgError.NotServedState, "cannot move objects into or out of temporary schemas");
        foreach (var changed in changes.Select(change => change.After).OfType<Declaration>())
        {
            var isTemporary = draft.IsTemporary(changed.Name);
            var kind = isTemporary ? "temporary" : "permanent";
            if (changed is TableDeclaration child && child.ForeignKeys.Any(key => draft.IsTemporary(key.Table) != isTemporary))
                throw PgError.Of("42P16", $"constraints on {kind} tables may reference only {kind} tables");
            if (!isTemporary && changed.ToText().Contains(Prefix, StringComparison.Ordinal))
                throw PgError.NotServed("a permanent object that depends on a temporary one", "for a view, use CREATE TEMPORARY VIEW");
            if (isTemporary) Check(draft, changed);
        }
    }

    /// <summary>A role without structure_user may have plain temporary tables, as long as they give it no access to anything else.</summary>
    public static bool NeedsNoPrivilege(SchemaDraft draft, PgDefinition statement)
    {
        var models = (statement as CreateTable)?.Parts.OfType<PgAlteration.Like>() ?? [];
        return models.All(like => draft.Catalog.Find(like.Table) is PgView or PgTable { IsReadable: true, Permission.Attributes: null })
            && draft.Schema.ChangesSince(draft.Before).TrueForAll(change => IsOwn(change.After ?? change.Before));

        bool IsOwn(Declaration? changed) => draft.IsTemporary(changed!.Name) && !changed.RequiredRoutines.Any() && changed switch
        {
            TableDeclaration table => table.Columns.SelectMany(SequenceEdits.UsedBy).All(MayDrawFrom),
            _ => changed is SequenceDeclaration { Owner: not null },
        };

        // A role's rights to a sequence follow from the tables that draw from it, and its own tables must not count.
        bool MayDrawFrom(string sequence) => draft.IsTemporary(sequence) || draft.Before.TablesDrawingFrom(sequence).Any(table =>
            !table.IsTemporary && table.Columns.Any(column => column.Sequence == sequence)
            && draft.Catalog.Sight.On(draft.Stored.Database, new TableName(table.Name)).Granted.HasFlag(Grants.Insert));
    }

    private static void Check(SchemaDraft draft, Declaration temporary)
    {
        if (temporary is ViewDeclaration) return;
        if (temporary is SequenceDeclaration { Owner: var owner })
        {
            if (owner is null || draft.IsTemporary(owner.Table)) return;
            throw PgError.Of("55000", "sequence must be in same schema as table it is linked to");
        }

        if (temporary is not TableDeclaration { IsTemporary: true, IsMaterializedView: false } table)
            throw PgError.NotServed("a temporary object other than a table, a view or a sequence");
        if (table is not { Placement.IsByCluster: true, IsExported: false, ReadLeases: null, RowSecurity: null })
            throw PgError.NotServed("consistency, residency, export, read_leases or row-level security for a temporary table");
        if (table.Indexes.Select(index => index.Deferral).Concat(table.ForeignKeys.Select(key => key.Deferral)).Any(one => one != Deferral.NotDeferrable))
            throw PgError.NotServed("a deferrable constraint on a temporary table");
        if (table.OnCommit == OnCommitAction.PreserveRows && table.ForeignKeys.Any(key => draft.Table(key.Table).OnCommit == OnCommitAction.DeleteRows))
            throw PgError.Of(PgError.NotServedState, "unsupported ON COMMIT and foreign key combination");
    }
}
