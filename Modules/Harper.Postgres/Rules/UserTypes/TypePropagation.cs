using System.Collections.Immutable;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>After any DDL statement, updates the copies that other objects hold of the types which it has changed (ADR 59).</summary>
internal sealed class TypePropagation(SchemaDraft draft)
{
    /// <summary>A column holds its whole type, and nested types multiply its size.</summary>
    private const int MaxDepth = 16, MaxFields = 10_000;

    private int _fields;

    public static void Apply(SchemaDraft draft)
    {
        var changes = draft.Schema.ChangesSince(draft.Before);
        var propagation = new TypePropagation(draft);
        foreach (var (before, after) in changes)
            if (before is not null && after is not null) propagation.RefuseBrokenExpressions(before, after);
        foreach (var (old, name) in draft.RenamedTypes) propagation.RenameInCasts(old, name);
        if (!draft.Schema.HasExtendedFeatures && !draft.Before.HasExtendedFeatures) return;

        var keys = WithUsers(draft.Schema, changes.Select(change => (change.After ?? change.Before)!)).ConvertAll(one => one.RowKey);
        foreach (var declared in Current().ToList()) Replace(declared, propagation.Refreshed(declared));
        foreach (var table in Current().OfType<TableDeclaration>()) Replace(table, DomainConstraints.CopiedInto(table, draft.Schema));

        IEnumerable<Declaration> Current() => keys.Select(key => draft.Schema.Declared.GetValueOrDefault(key)).OfType<Declaration>();

        void Replace(Declaration old, Declaration changed)
        {
            if (old != changed) draft.Put(changed);
        }
    }

    /// <summary>The types that the changed objects copy. No other transaction may alter them before this one ends.</summary>
    public static List<string> TypesInUse(SchemaDraft draft)
    {
        if (!draft.Schema.HasExtendedFeatures) return [];
        var changed = draft.Schema.ChangesSince(draft.Before).Select(change => change.After).OfType<Declaration>();
        var names = changed.SelectMany(UserTypes.UsedBy).Distinct().ToList();
        for (var index = 0; index < names.Count; index++)
            if (draft.Schema.FindType(names[index]) is { } type) names.AddRange([.. UserTypes.UsedBy(type).Except(names)]);
        return names;
    }

    /// <summary>A stored value with the fields that its type has now.</summary>
    public static object? Reshaped(object? stored, ColumnType before, ColumnType after)
    {
        if (after.Family != TypeFamily.Composite) return stored;
        if (stored is object?[] items) return Array.ConvertAll(items, item => Reshaped(item, before, after));
        if (stored is not SqlObject members) return stored;
        var reshaped = new SqlObject();
        foreach (var field in after.Fields)
            reshaped[field.Name] = Match(field, before) is { } old ? Reshaped(members.GetValueOrDefault(old.Name), old.Type, field.Type) : null;
        return reshaped;
    }

    private static CompositeField? Match(CompositeField field, ColumnType other) => other.Fields.FirstOrDefault(one => one.Number == field.Number);

    private static bool HasSameLayout(ColumnType before, ColumnType after) => before.Fields.Length == after.Fields.Length
        && before.Fields.Zip(after.Fields).All(pair =>
            (pair.First.Number, pair.First.Name) == (pair.Second.Number, pair.Second.Name) && HasSameLayout(pair.First.Type, pair.Second.Type));

    private static bool KeepsLabels(ColumnType before, ColumnType after) => !before.Labels.Except(after.Labels).Any()
        && after.Fields.All(field => Match(field, before) is not { } old || KeepsLabels(old.Type, field.Type));

    /// <summary>Adds all that has these types, directly or through other types.</summary>
    private static List<Declaration> WithUsers(DatabaseSchema schema, IEnumerable<Declaration> types)
    {
        var all = types.Where(UserTypes.DefinesType).ToList();
        var seen = all.Select(one => one.RowKey).ToHashSet();
        for (var index = 0; index < all.Count; index++)
        {
            var type = all[index];
            if (!type.DefinesType()) continue;
            all.AddRange(schema.MentioningType(type.Name).Where(user => UserTypes.UsedBy(user).Contains(type.Name) && seen.Add(user.RowKey)));
        }

        return all;
    }

    private static bool Returns(RoutineDeclaration routine, string type) =>
        routine.Parameters.Where(parameter => parameter.IsOutput).Select(parameter => parameter.Type).Append(routine.Result)
            .Any(result => result.IsUserDefined && result.Name == type);

    private static bool CastsTo(Declaration user, string type) => UserTypes.TextsOf(user).Any(text => new StoredText(text).CastsTo(type));

    /// <summary>Expressions are stored as text, so <c>(c).f</c> and <c>ROW(1, 2)::pair</c> cannot follow a change of the fields.</summary>
    private void RefuseBrokenExpressions(Declaration before, Declaration after)
    {
        var schema = draft.Schema;
        if (after is EnumDeclaration or DomainDeclaration || !after.DefinesType() || !schema.MentioningType(after.Name).Any()) return;
        var (old, now) = (before.AsType(), after.AsType());
        if (HasSameLayout(old, now) && KeepsFieldTypes(old, now)) return;
        var fillsRows = before is TableDeclaration previous && UserTypes.ColumnsOf(after).Any(column =>
            column.Number > previous.LastColumn && (column.HasDefault || column.Generated is not null));
        foreach (var type in WithUsers(schema, [after]).Where(UserTypes.DefinesType))
        {
            foreach (var user in schema.MentioningType(type.Name))
            {
                var columns = UserTypes.ColumnsOf(user).Where(column => column.Type.UserTypeName == type.Name).ToList();
                if (fillsRows && user is TableDeclaration && columns is [var stored, ..])
                {
                    throw PgError.NotServed(
                        $"adding a column with a default to \"{after.Name}\" while column \"{user.Name}.{stored.Name}\" uses its row type",
                        "add the column first, and then set its default");
                }

                var reader = CastsTo(user, type.Name) || columns.Exists(column => HasExpressions(user, column)) ? user
                    : columns.SelectMany(column => ViewEdits.Readers(schema, user.Name, column.Name)).FirstOrDefault();
                if (user is RoutineDeclaration routine && Returns(routine, type.Name)) reader ??= ViewsCalling(routine).FirstOrDefault(IsAffected);
                if (reader is null) continue;
                throw PgError.NotServed(
                    $"changing the fields of \"{after.Name}\" while an expression of \"{reader.Name}\" uses that type",
                    "drop the view, default, constraint or index, and create it again afterwards");
            }
        }

        IEnumerable<ViewDeclaration> ViewsCalling(RoutineDeclaration routine) =>
            schema.Declared.Values.OfType<ViewDeclaration>().Where(view => view.RequiredRoutines.Contains(routine.Id));

        // A new field changes only a view that has a star or uses the field's name.
        bool IsAffected(ViewDeclaration view) =>
            !KeepsFieldTypes(old, now) || !HasSameLayout(old, now with { Fields = [.. now.Fields.Take(old.Fields.Length)] })
            || now.Fields.Skip(old.Fields.Length).Any(field => ViewEdits.MayMeet(view, field.Name));

        static bool HasExpressions(Declaration user, ColumnDeclaration column) => user switch
        {
            TableDeclaration table => column.OwnDefault is not null || column.Generated is not null
                || (table with { Checks = [.. table.OwnChecks] }).Expressions.Any(expression => expression.Columns.Contains(column.Name)),
            _ => user is DomainDeclaration && UserTypes.TextsOf(user).Any(),
        };
    }

    private bool KeepsFieldTypes(ColumnType before, ColumnType after) => after.Fields.All(field =>
        Match(field, before) is not { Type: var old }
        || (old.UserTypeName is not { } name ? old == field.Type
            : NewName(name) == field.Type.UserTypeName && old.IsArray == field.Type.IsArray && KeepsFieldTypes(old, field.Type)));

    private void RenameInCasts(string old, string name)
    {
        StandardBodies.RefuseRename(draft.Schema, old);
        var isRelation = draft.Schema.FindType(name) is TableDeclaration or ViewDeclaration;
        var candidates = isRelation ? draft.Schema.MentioningType(old) : draft.Schema.Declared.Values;
        new EnumEdits(draft).Respell([.. candidates.Where(user => CastsTo(user, old))], text => new StoredText(text).WithType(old, name));
    }

    private string NewName(string type) => draft.RenamedTypes.GetValueOrDefault(type, type);

    private Declaration Refreshed(Declaration declared)
    {
        if (declared is RoutineDeclaration routine) return Refreshed(routine);
        _fields = 0;
        var old = UserTypes.ColumnsOf(declared);
        ImmutableArray<ColumnDeclaration> columns = [.. old.Select(column => Refreshed(declared, column))];
        return declared switch
        {
            _ when columns.SequenceEqual(old) => declared,
            TableDeclaration table => table with { Columns = columns },
            ViewDeclaration view => view with { Columns = columns },
            CompositeDeclaration composite => composite with { Attributes = columns },
            _ => (DomainDeclaration)declared with { BaseType = columns[0].Type },
        };
    }

    private RoutineDeclaration Refreshed(RoutineDeclaration routine)
    {
        if (!UserTypes.UsedBy(routine).Any(draft.RenamedTypes.ContainsKey)) return routine;
        var parameters = routine.Parameters.Select(parameter => parameter with { Type = Renamed(parameter.Type) });
        return routine with { Parameters = [.. parameters], Result = Renamed(routine.Result) };

        RoutineType Renamed(RoutineType type) => type.IsUserDefined ? type with { Name = NewName(type.Name) } : type;
    }

    private ColumnDeclaration Refreshed(Declaration owner, ColumnDeclaration column)
    {
        var type = Current(column.Type, [owner.Name]);
        if (type == column.Type) return column;

        // A role sees a row type without the columns that are hidden from it, and must not learn of them through a column of its own.
        var isNew = draft.Before.FindType(owner.Name) is not { } old || !UserTypes.ColumnsOf(old).Any(one => one.Type == column.Type);
        if (isNew && !draft.Catalog.Sight.SuperUser && !HasSameLayout(column.Type, type))
            throw PgError.Of("42501", $"permission denied for type {column.Type}");
        if (owner is TableDeclaration && !KeepsFieldTypes(column.Type, type))
            throw PgError.Of(PgError.NotServedState, $"cannot alter the type of a field because column \"{owner.Name}.{column.Name}\" uses it");
        if (!KeepsLabels(column.Type, type) && KeepsFieldTypes(column.Type, type))
            throw PgError.NotServed($"renaming a label of an enum that is part of a composite type or domain, as in \"{owner.Name}\",");
        if (owner is TableDeclaration && draft.Before.Table(owner.Name) is not null && !HasSameLayout(column.Type, type))
            draft.Fills.TryAdd((owner.Name, column.Number), new ColumnFill.Reshaped(column.Type));
        return column with { Type = type };
    }

    /// <param name="outer">The types that contain this one.</param>
    private ColumnType Current(ColumnType type, string[] outer)
    {
        if (++_fields > MaxFields) throw PgError.Of("54011", $"\"{outer[0]}\" would have more than {MaxFields} nested fields");
        if (type.UserTypeName is not { } name || draft.Schema.FindType(NewName(name)) is not { } declared) return type;
        if (outer.Contains(declared.Name)) throw PgError.Of("42P16", $"composite type {declared.Name} cannot be made a member of itself");
        if (outer.Length > MaxDepth) throw PgError.Of("54000", $"types can be nested at most {MaxDepth} deep");
        string[] path = [.. outer, declared.Name];
        var current = declared.AsType();
        current = declared is DomainDeclaration domain ? Current(domain.BaseType, path) with { Domain = domain.Name }
            : current with { Fields = [.. current.Fields.Select(field => field with { Type = Current(field.Type, path) })] };
        return type is { IsArray: true, Domain: null } ? current.Array : current;
    }
}
