using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Drops types, and what uses a type or the row type of a relation.</summary>
internal sealed partial class Dropping
{
    public void Types(PgDefinition.Drop drop)
    {
        List<string> names = [];
        foreach (var path in drop.Objects)
        {
            if (draft.FindType(path) is not { } type) draft.Skip(drop.IsConditional, SchemaDraft.MissingType(path));
            else if (drop.Kind == PgKind.Type && type is TableDeclaration or ViewDeclaration)
                throw PgError.Of("2BP01", $"cannot drop type {type.Name} because relation {type.Name} requires it");
            else names.Add(draft.Type(drop.Kind, path).Name);
        }

        foreach (var name in names) Type(name, names);
    }

    /// <param name="along">What the statement drops anyway.</param>
    private void Type(string name, List<string> along)
    {
        if (Schema.FindType(name) is not { } type) return;
        draft.Schema = Schema.Without(type);
        BodiesUsing($"type {name}", name);

        // The index of the schema does not know literals such as "mood 'sad'".
        UsersOfType($"type {name}", name, Schema.Declared.Values, along);
    }

    private void CallsOfDomains(string dropped, string id)
    {
        foreach (var domain in Schema.UsersOfRoutine(id).OfType<DomainDeclaration>().Where(one => Schema.Domain(one.Name) is not null))
        {
            Needed(dropped, $"an expression of domain {domain.Name}");
            if (Calls(domain.Default)) Type(domain.Name, []);
            else draft.Put(domain with { Checks = domain.Checks.RemoveAll(check => Calls(check.Condition.Text)) });
        }

        foreach (var table in Schema.UsersOfRoutine(id).OfType<TableDeclaration>())
            draft.Put(table with { Checks = table.Checks.RemoveAll(check => check.Domain is not null && Calls(check.Condition.Text)) });

        bool Calls(string? text) => RoutineReferences.IdsIn(text).Contains(id);
    }

    private void UsersOfType(string dropped, string type, IEnumerable<Declaration> candidates, List<string> along)
    {
        foreach (var candidate in candidates.Where(one => one is RoutineDeclaration || !along.Contains(one.Name)).ToList())
        {
            if (Schema.Declared.GetValueOrDefault(candidate.RowKey) is not { } user) continue;
            var hasType = UserTypes.UsedBy(user).Contains(type);
            if (!hasType && !UserTypes.TextsOf(user).Any(Casts)) continue;
            switch (user)
            {
                case ViewDeclaration view:
                    Views(dropped, [view]);
                    break;
                case TableDeclaration { StagedAs: null, IsMaterializedView: false }:
                    PartsWithType(dropped, user.Name, type, Casts);
                    break;
                case CompositeDeclaration composite:
                    Needed(dropped, $"a column of composite type {user.Name}");
                    draft.Put(composite with { Attributes = composite.Attributes.RemoveAll(one => one.Type.UserTypeName == type) });
                    break;
                case DomainDeclaration domain when hasType || Casts(domain.Default):
                    Needed(dropped, $"type {user.Name}");
                    Type(user.Name, along);
                    break;
                case DomainDeclaration domain:
                    Needed(dropped, $"a constraint of domain {user.Name}");
                    draft.Put(domain with { Checks = domain.Checks.RemoveAll(check => Casts(check.Condition.Text)) });
                    break;
                case RoutineDeclaration routine:
                    Routines(dropped, [routine]);
                    break;
            }
        }

        bool Casts(string? text) => text is not null && new StoredText(text).CastsTo(type);
    }

    private void PartsWithType(string dropped, string name, string type, Func<string?, bool> casts)
    {
        foreach (var column in draft.Table(name).Columns.Where(one => one.Type.UserTypeName == type || casts(one.Generated?.Text)))
        {
            Needed(dropped, $"column {column.Name} of table {name}");
            Column(name, column.Name);
        }

        Triggers(dropped, name, draft.Table(name).AllTriggers.Where(trigger => casts(trigger.Condition)));
        var table = draft.Table(name);
        if (!UserTypes.TextsOf(table).Any(casts)) return;
        Needed(dropped, $"an expression of table {name}");
        draft.Put(table with
        {
            Columns = [.. table.Columns.Select(column => casts(column.Default) ? column with { Default = null } : column)],
            Checks = table.Checks.RemoveAll(check => casts(check.Condition.Text)),
            Indexes = table.Indexes.RemoveAll(index => casts(index.Where?.Text) || index.Parts.Any(part => casts(part.Expression?.Text))),
        });
    }
}
