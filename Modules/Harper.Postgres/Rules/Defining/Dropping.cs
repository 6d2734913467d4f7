using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Drops objects. What depends on them goes too under CASCADE, and otherwise stops the statement.</summary>
internal sealed partial class Dropping(SchemaDraft draft, bool cascades)
{
    private DatabaseSchema Schema => draft.Schema;

    public void Relations(PgKind kind, List<PgName[]> paths, bool isConditional)
    {
        List<string> names = [];
        foreach (var path in paths)
        {
            if (draft.KindOf(path) is not { } found) draft.Skip(isConditional, Missing(kind, path));
            else if (found == kind) names.Add(draft.NameOf(path));
            else throw SchemaDraft.NoSuch(kind, path);
        }

        foreach (var name in names.Distinct())
        {
            if (kind == PgKind.Table) Table(draft.Table(name).Name, names);
            else if (kind == PgKind.MaterializedView) View(MaterializedViews.QueryNameOf(name), names.ConvertAll(MaterializedViews.QueryNameOf));
            else if (kind == PgKind.View) View(name, names);
            else if (kind == PgKind.Sequence) Sequence(name);
            else Index(draft.TableOfIndex(name).Name, draft.Short(name), isConstraint: false);
        }
    }

    public void Column(string table, PgName column, bool isConditional)
    {
        if (draft.Table(table).Find(column.Value) is null)
            draft.Skip(isConditional, PgError.Of("42703", $"column \"{column}\" of relation \"{table}\" does not exist"));
        else Column(table, column.Value);
    }

    public void Constraint(string name, PgName constraint, bool isConditional)
    {
        var (table, sought) = (draft.Table(name), constraint.Value);
        if (!ObjectNames.OfConstraints(table).Contains(sought)) draft.Skip(isConditional, new ConstraintEdits(draft, name).Missing(constraint));
        else if (table.Indexes.Any(index => index.Name == sought && index.Role > IndexRole.UniqueIndex)) Index(name, sought, isConstraint: true);
        else
            draft.Put(table with
            {
                Checks = table.Checks.RemoveAll(check => check.Name == sought),
                ForeignKeys = table.ForeignKeys.RemoveAll(key => key.Name == sought),
            });
    }

    public void Identity(string table, ColumnDeclaration column)
    {
        draft.Put(table, column with { Identity = IdentityKind.None, Sequence = null });
        Sequence(column.Sequence!);
    }

    /// <summary>Drops all that SQL has declared in one schema of the database.</summary>
    public void All(string prefix, string dropped)
    {
        var own = Schema.Declared.Values
            .Where(one => one is not (DatabaseDeclaration or PublicationDeclaration or TableDeclaration { StagedAs: not null }))
            .Where(one => Schema.PrefixOf(one.Name) == prefix).ToList();
        foreach (var declaration in own.Where(one => MaterializedViews.OwnerOf(one.Name) is null)) Needed(dropped, declaration.Name);
        List<string> views = [.. own.OfType<ViewDeclaration>().Select(view => view.Name)], tables = [.. own.OfType<TableDeclaration>().Select(one => one.Name)];
        foreach (var view in views) View(view, views);
        foreach (var table in tables.Where(name => Schema.Table(name) is not null)) Table(table, tables);
        Routines([.. own.OfType<RoutineDeclaration>()]);
        foreach (var sequence in own.OfType<SequenceDeclaration>().Where(one => Schema.Sequence(one.Name) is not null)) Sequence(sequence.Name);
        foreach (var type in own.Where(one => one is EnumDeclaration or TypeDeclaration)) Type(type.Name, []);
    }

    private static OperationError Missing(PgKind kind, PgName[] path) =>
        PgError.Of(kind == PgKind.Index ? "42704" : "42P01", $"{SchemaDraft.WordFor(kind)} \"{path[^1]}\" does not exist");

    private void Needed(string dropped, string dependent)
    {
        if (cascades) draft.Notices.Add(("00000", $"drop cascades to {dependent}"));
        else
            throw new OperationError(400, $"cannot drop {dropped} because other objects depend on it")
            {
                Sql = ("2BP01", null),
                Violation = new Violation(draft.Database, "") { Detail = $"{dependent} depends on {dropped}" },
            };
    }

    /// <param name="along">The tables that the statement drops anyway.</param>
    private void Table(string name, List<string> along)
    {
        var dropped = $"table {name}";
        BodiesUsing(dropped, name);
        foreach (var (child, key) in Schema.ReferencesTo(name).Where(pair => !along.Contains(pair.Child.Name)))
            Needed(dropped, $"constraint {key.Name} on table {child.Name}");
        Views(dropped, ViewEdits.Readers(Schema, name));
        Defaults(dropped, Schema.SequencesOwnedBy(name), (table, _) => along.Contains(table));
        draft.Schema = Schema.DropTable(name);
        UsersOfType(dropped, name, Schema.MentioningType(name), along);
    }

    private void Column(string table, string column)
    {
        var dropped = $"column {column} of table {table}";
        foreach (var (child, key) in Schema.ReferencesTo(table))
        {
            if (key.ParentColumns.Contains(column) && !(child.Name == table && key.Columns.Contains(column)))
                Needed(dropped, $"constraint {key.Name} on table {child.Name}");
        }

        var policies = new PolicyEdits(draft, table);
        foreach (var policy in policies.Reading(column))
        {
            Needed(dropped, $"policy {policy.Name} on table {table}");
            policies.Apply(new PolicyStep.Remove(policy.Name));
        }

        foreach (var computed in draft.Table(table).Columns.Where(other => other.Generated?.Columns.Contains(column) == true))
        {
            Needed(dropped, $"column {computed.Name} of table {table}");
            Column(table, computed.Name);
        }

        Triggers(dropped, table, TriggerEdits.Naming(draft.Table(table), column));
        Views(dropped, ViewEdits.Readers(Schema, table, column));
        Routines(dropped, BodyColumns.Users(Schema, table, column));
        Defaults(dropped, Schema.SequencesOwnedBy(table).Where(sequence => sequence.Owner!.Column == column), (user, own) => (user, own) == (table, column));
        draft.Schema = Schema.DropColumn(table, column);
    }

    private void Triggers(string dropped, string table, IEnumerable<TriggerDeclaration> dependents)
    {
        foreach (var trigger in dependents)
        {
            Needed(dropped, $"trigger {trigger.Name} on table {table}");
            new TriggerEdits(draft, table).Replace(trigger.Name, null);
        }
    }

    private void Index(string table, string name, bool isConstraint)
    {
        var index = draft.Table(table).Indexes.First(one => one.Name == name);
        if (!isConstraint && index.Role > IndexRole.UniqueIndex)
            throw PgError.Of("2BP01", $"cannot drop index {name} because constraint {name} on table {table} requires it");
        if (index.Role == IndexRole.PrimaryKey) Views($"constraint {name} on table {table}", new ViewEdits(draft).NeedingPrimaryKey(table));
        foreach (var (child, key) in Schema.ReferencesTo(table))
        {
            if (ConstraintEdits.IndexFor(draft.Table(table), key.ParentColumns)?.Name != name) continue;
            Needed(isConstraint ? $"constraint {name} on table {table}" : $"index {name}", $"constraint {key.Name} on table {child.Name}");
            Constraint(child.Name, new PgName(key.Name), isConditional: false);
        }

        draft.Put(draft.Table(table) with { Indexes = draft.Table(table).Indexes.RemoveAll(one => one.Name == name) });
    }

    private void Sequence(string name)
    {
        if (new SequenceEdits(draft).IsOfIdentity(name)) throw PgError.Of("2BP01", $"cannot drop sequence {name} because an identity column requires it");
        Defaults($"sequence {name}", [Schema.Sequence(name)!], (_, _) => false);
        draft.Schema = Schema.DropSequence(name);
    }

    /// <summary>The defaults that draw from sequences which are about to go.</summary>
    /// <param name="goesToo">Takes the names of a table and of its column.</param>
    private void Defaults(string dropped, IEnumerable<SequenceDeclaration> sequences, Func<string, string, bool> goesToo)
    {
        var names = sequences.Select(sequence => sequence.Name).ToList();
        var users =
            from table in names.SelectMany(Schema.TablesDrawingFrom).Distinct()
            from column in table.Columns
            where SequenceEdits.UsedBy(column).Any(names.Contains) && !goesToo(table.Name, column.Name)
            select (table.Name, column);
        foreach (var (table, column) in users.ToList())
        {
            Needed(dropped, $"default value for column {column.Name} of table {table}");
            draft.Put(table, column with { Default = null });
        }
    }

    /// <param name="along">The views that the statement drops anyway.</param>
    private void View(string name, List<string> along)
    {
        if (Schema.View(name) is not { } view) return;
        draft.Schema = Schema.Without(view);
        var dropped = MaterializedViews.Describe(view);
        if (MaterializedViews.OwnerOf(name) is { } table) (draft.Schema, name) = (Schema.DropTable(table), table);
        BodiesUsing(dropped, name);
        Views(dropped, ViewEdits.Readers(Schema, name).Where(reader => !along.Contains(reader.Name)));
        UsersOfType(dropped, name, Schema.MentioningType(name), along);
    }

    private void Views(string dropped, IEnumerable<ViewDeclaration> readers)
    {
        foreach (var reader in readers.ToList())
        {
            Needed(dropped, MaterializedViews.Describe(reader));
            View(reader.Name, []);
        }
    }
}
