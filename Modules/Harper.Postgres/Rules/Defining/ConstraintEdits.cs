using System.Collections.Immutable;
using Harper.Core.Operations;
using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.PgAlteration;

namespace Harper.Core.Sql.Postgres;

/// <summary>Makes and changes the constraints of one table.</summary>
internal sealed class ConstraintEdits(SchemaDraft draft, string name)
{
    private TableDeclaration Table => draft.Table(name);

    /// <summary>A chosen name differs from those in all tables of the schema, although a given one need not.</summary>
    public bool IsTaken(string constraint) => draft.Schema.TablesWithPart(draft.Before.PrefixOf(name) + constraint)
        .Where(table => draft.Before.PrefixOf(table.Name) == draft.Before.PrefixOf(name))
        .SelectMany(ObjectNames.OfConstraints).Contains(constraint);

    /// <summary>Refuses the name of a new constraint if the table has one of it.</summary>
    public string Free(string constraint) => !ObjectNames.OfConstraints(Table).Contains(constraint) ? constraint
        : throw PgError.Of("42710", $"constraint \"{constraint}\" for relation \"{name}\" already exists");

    /// <summary>The unique index by which a foreign key finds its parent; null: there is none.</summary>
    public static IndexDeclaration? IndexFor(TableDeclaration parent, ImmutableArray<string> columns) => parent.Indexes
        .Where(index => index is { IsUnique: true, IsValid: true, Where: null } && index.Parts.Length == columns.Length
            && index.Parts.Select(part => part.Column!).ToHashSet().SetEquals(columns))
        .OrderBy(index => index.Deferral != Deferral.NotDeferrable).FirstOrDefault();

    public OperationError Missing(PgName constraint) => PgError.Of("42704", $"constraint \"{constraint}\" of relation \"{name}\" does not exist");

    /// <param name="isNewTable">It has no rows, so every constraint is valid.</param>
    public void Add(AddConstraint constraint, bool isNewTable)
    {
        var isValid = isNewTable || !constraint.SkipsRows;
        switch (constraint)
        {
            case AddKey key:
                new IndexEdits(draft, name).Add(key);
                break;
            case AddCheck check:
                var condition = new TableTerms(draft, Table).Check(check.Condition);
                var checkName = NameOf(check.Name, condition.Columns.Length == 1 ? condition.Columns : [], "check");
                draft.Put(Table with { Checks = Table.Checks.Add(new CheckDeclaration(checkName, condition) { IsValid = isValid }) });
                break;
            case AddForeignKey key:
                var declared = Declared(key) with { IsValid = isValid };
                draft.Put(Table with { ForeignKeys = Table.ForeignKeys.Add(declared) });
                MatchTypes(declared);
                break;
        }
    }

    public void Validate(PgName constraint) => Change(
        constraint, check => check with { IsValid = true }, key => key with { IsValid = true },
        _ => throw PgError.Of("42809", $"constraint \"{constraint}\" of relation \"{name}\" is not a foreign key or check constraint"));

    public void Defer(SetDeferral step)
    {
        var wrong = PgError.Of("42809", $"constraint \"{step.Name}\" of relation \"{name}\" is not a foreign key constraint");
        Change(step.Name, _ => throw wrong, key => key with { Deferral = IndexEdits.DeferralOf(step.IsDeferrable, step.IsDeferred) }, _ => throw wrong);
    }

    public void Rename(PgName constraint, string to) => Change(
        constraint, check => check with { Name = Free(to) }, key => key with { Name = Free(to) },
        index => index with { Name = Free(new IndexEdits(draft, name).Free(to)) });

    public void Comment(PgName constraint, string? words) =>
        Change(constraint, check => check with { Comment = words }, key => key with { Comment = words }, index => index with { Comment = words });

    /// <summary>Checks the types of a foreign key, and records which of its columns take the equality of a char.</summary>
    public void MatchTypes(ForeignKeyDeclaration key)
    {
        CheckTypes(key);
        int? trimmed = null;
        foreach (var (place, column) in key.Columns.Index())
        {
            var (own, referenced) = (Table.Find(column)!.Type, draft.Table(key.Table).Find(key.ParentColumns[place])!.Type);
            if (referenced is { Family: TypeFamily.Char, IsArray: false } && own.Family != TypeFamily.Char) trimmed = (trimmed ?? 0) | (1 << place);
        }

        if (trimmed != key.TrimmedColumns) Change(new PgName(key.Name), check => check, one => one with { TrimmedColumns = trimmed }, index => index);
    }

    /// <summary>The two sides of a foreign key are compared as they are stored.</summary>
    private void CheckTypes(ForeignKeyDeclaration key)
    {
        var parent = draft.Table(key.Table);
        foreach (var (own, other) in key.Columns.Zip(key.ParentColumns, (one, two) => (Table.Find(one)!.Type, parent.Find(two)!.Type)))
        {
            if (Unsized(own) == Unsized(other) && (own.Family != TypeFamily.Numeric || own.PlainType == other.PlainType)) continue;
            throw PgCasts.PlaceOf(PgColumnTypes.TypeOf(own, draft.Database), PgColumnTypes.TypeOf(other, draft.Database)) == CastPlace.Implicit
                ? PgError.NotServed($"a foreign key from {own} to {other}", "give both columns the same type")
                : PgError.Mismatch($"foreign key constraint \"{key.Name}\" cannot be implemented");
        }

        static ColumnType Unsized(ColumnType type) => type.Base with
        {
            Size = null,
            Scale = 0,
            Family = type.Family switch
            {
                TypeFamily.SmallInt or TypeFamily.Integer => TypeFamily.BigInt,
                TypeFamily.Varchar or TypeFamily.Char => TypeFamily.Text,
                var family => family,
            },
        };
    }

    private void Change(
        PgName constraint, Func<CheckDeclaration, CheckDeclaration> check, Func<ForeignKeyDeclaration, ForeignKeyDeclaration> key,
        Func<IndexDeclaration, IndexDeclaration> index)
    {
        var (table, sought) = (Table, constraint.Value);
        if (!ObjectNames.OfConstraints(table).Contains(sought)) throw Missing(constraint);
        draft.Put(table with
        {
            Checks = [.. table.Checks.Select(one => one.Name == sought ? check(one) : one)],
            ForeignKeys = [.. table.ForeignKeys.Select(one => one.Name == sought ? key(one) : one)],
            Indexes = [.. table.Indexes.Select(one => one.Name == sought && one.Role > IndexRole.UniqueIndex ? index(one) : one)],
        });
    }

    private string NameOf(string? given, IEnumerable<string> columns, string label) =>
        given is null ? ObjectNames.Chosen(draft.Short(name), columns, label, IsTaken) : Free(given);

    private ForeignKeyDeclaration Declared(AddForeignKey key)
    {
        var chosen = NameOf(key.Name, key.Columns.Select(column => column.Value), "fkey");
        var parent = draft.Table(key.Table);
        var columns = ColumnsOf(Table, key.Columns);
        var referenced = key.Referenced is not [] ? ColumnsOf(parent, key.Referenced)
            : parent.PrimaryKey is { } primary ? [.. primary.Parts.Select(part => part.Column!)]
            : throw PgError.Of("42704", $"there is no primary key for referenced table \"{parent.Name}\"");
        var index = IndexFor(parent, referenced)
            ?? throw PgError.Of("42830", $"there is no unique constraint matching given keys for referenced table \"{parent.Name}\"");
        if (index.Deferral != Deferral.NotDeferrable)
            throw PgError.Of("55000", $"cannot use a deferrable unique constraint for referenced table \"{parent.Name}\"");
        if (columns.Length != referenced.Length) throw PgError.Of("42830", "number of referencing and referenced columns for foreign key disagree");
        var writesChild = key.OnUpdate > ReferentialAction.Restrict || key.OnDelete > ReferentialAction.Cascade;
        if (writesChild && columns.Any(column => Table.Find(column)!.Generated is not null))
            throw PgError.Syntax("invalid referential action for foreign key constraint containing generated column");
        return new ForeignKeyDeclaration(chosen, columns, parent.Name, referenced)
        {
            OnDelete = key.OnDelete,
            OnUpdate = key.OnUpdate,
            MatchesFully = key.MatchesFully,
            Deferral = IndexEdits.DeferralOf(key.IsDeferrable, key.IsDeferred),
        };

        static ImmutableArray<string> ColumnsOf(TableDeclaration table, List<PgName> names) =>
        [
            .. names.Select(column => table.Find(column.Value)?.Name
                ?? throw PgError.Of("42703", $"column \"{column}\" referenced in foreign key constraint does not exist")),
        ];
    }
}
