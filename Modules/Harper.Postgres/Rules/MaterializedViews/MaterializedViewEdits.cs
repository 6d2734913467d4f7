using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>The schema changes of CREATE, REFRESH and ALTER MATERIALIZED VIEW.</summary>
internal sealed class MaterializedViewEdits(SchemaDraft draft)
{
    /// <returns>The stored name, or null if IF NOT EXISTS has skipped the statement.</returns>
    public string? Apply(MaterializedViewDefinition statement) =>
        statement is MaterializedViewDefinition.Create create ? Create(create) : Refresh((MaterializedViewDefinition.Refresh)statement);

    public void Alter(string name, List<PgAlteration> steps)
    {
        if (!steps.TrueForAll(step => step is PgAlteration.Rename or PgAlteration.RenameColumn or PgAlteration.SetOptions or PgAlteration.Ignored))
            throw PgError.Of("42809", $"this ALTER action cannot be performed on the materialized view \"{name}\"");
        foreach (var step in steps)
            if (step is PgAlteration.Ignored { Owner: { } owner }) SetOwner(draft.Table(name), draft.UserNamed(owner));
        if (steps is [PgAlteration.Ignored { Column: null }]) return;
        new TableEdits(draft, name).Alter(steps);
        if (steps is not [PgAlteration.Rename rename]) return;
        var query = draft.Schema.View(MaterializedViews.QueryNameOf(name))!;
        draft.Schema = draft.Schema.Without(query).With(query with { Name = MaterializedViews.QueryNameOf(draft.Renamed(name, rename)) });
    }

    /// <summary>Dumps name users that do not exist here, so that is no error.</summary>
    private void SetOwner(TableDeclaration view, string owner)
    {
        if (owner == view.Creator || (view.Creator is null && owner == draft.User && draft.Catalog.Sight.SuperUser)) return;
        if (!draft.IsUser(owner))
        {
            if (owner != "postgres") draft.Notices.Add(("01000", $"{draft.Short(view.Name)} keeps its owner, because the user \"{owner}\" does not exist"));
            return;
        }

        if (!draft.Catalog.Sight.SuperUser) throw PgError.Of("42501", $"only a super_user can change the owner of materialized view {view.Name}");
        draft.Put(view with { Creator = owner });
    }

    private string? Create(MaterializedViewDefinition.Create written)
    {
        var name = draft.NameFor(written.Name);
        if (!draft.IsNew(name, written.IsConditional)) return null;
        if (written.Parameters > 0) throw PgError.Of(PgError.NotServedState, "materialized views may not be defined using bound parameters");
        var query = new ViewEdits(draft).Declare(MaterializedViews.QueryNameOf(name), written.View with { LocksRows = written.LocksRows });
        var table = TableOptions.Applied(new TableDeclaration(draft.FreeForType(name)) { IsPopulated = written.HasData }, written.Options, isNew: true);
        draft.Put(table with { Creator = draft.Creator });
        foreach (var column in query.Columns) new ColumnEdits(draft, name).Add(column);
        draft.Put(query);
        return name;
    }

    private string Refresh(MaterializedViewDefinition.Refresh written)
    {
        if (draft.KindOf(written.Name) == PgKind.Table) throw PgError.Of(PgError.NotServedState, $"\"{written.Name[^1]}\" is not a materialized view");
        var table = draft.Table(draft.Require(PgKind.MaterializedView, written.Name));
        if (!written.IsConcurrent)
        {
            draft.Emptied.Add(table.Name);
            draft.Put(table.Emptied() with { IsPopulated = written.HasData });
            return table.Name;
        }

        if (table.IsPopulated == false) throw PgError.Of(PgError.NotServedState, "CONCURRENTLY cannot be used when the materialized view is not populated");
        if (!written.HasData) throw PgError.Syntax("CONCURRENTLY and WITH NO DATA options cannot be used together");
        if (table.Indexes.Any(index => index is { IsUnique: true, IsValid: true, Where: null } && index.Parts.All(part => part.Column is not null)))
            return table.Name;
        throw PgError.Of("55000", $"cannot refresh materialized view \"{table.Name}\" concurrently: create a unique index on its columns, without WHERE");
    }
}
