using System.Text;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Sql.Syntax;
using static Harper.Core.Sql.Postgres.PgAlteration;

namespace Harper.Core.Sql.Postgres;

/// <summary>Makes and changes enums.</summary>
internal sealed class EnumEdits(SchemaDraft draft)
{
    private const int MaxLabelBytes = 63, MaxLabels = 10_000;

    public void Create(string name, List<string> labels)
    {
        // An unqualified name would always mean the built-in type.
        if (PgType.Find(draft.Short(name)) is not null) throw PgError.NotServed($"an enum with the name of the type {name}");
        if (labels.Count > MaxLabels) throw PgError.Of("54000", $"an enum has at most {MaxLabels} labels");
        if (labels.Distinct().Count() < labels.Count) throw PgError.Of("23505", "the labels of an enum must differ");
        draft.Put(new EnumDeclaration(draft.FreeForType(name), [.. labels.Select(Checked)]));
    }

    public void Alter(EnumDeclaration type, PgAlteration step)
    {
        var name = step is Rename rename ? draft.Renamed(type.Name, rename) : type.Name;
        switch (step)
        {
            case AddLabel added when type.Labels.Contains(added.Label):
                draft.Skip(added.IsConditional, Twice(added.Label));
                break;
            case AddLabel added:
                var place = added.Neighbour is null ? type.Labels.Length : PlaceOf(type, added.Neighbour) + (added.IsBefore ? 0 : 1);
                draft.Schema = draft.Schema.ChangeEnum(type.Name, type with { Labels = type.Labels.Insert(place, Checked(added.Label)) });
                break;
            case RenameLabel renamed:
                Relabel(type, renamed.Label, Checked(renamed.To));
                break;
            case Rename renamed when !renamed.IsOfSchema || name != type.Name:
                draft.Schema = draft.Schema.ChangeEnum(type.Name, type with { Name = draft.FreeForType(name) });
                draft.RenamedTypes[type.Name] = name;
                break;
            case not (Rename or Ignored):
                throw PgError.Of("42P01", $"relation \"{draft.Short(name)}\" does not exist");
        }

        if (draft.Schema.Enum(name) is { } changed && changed != type) FollowInViews(type.Name, changed);
    }

    private static string Checked(string label) =>
        Encoding.UTF8.GetByteCount(label) <= MaxLabelBytes ? label : throw PgError.Of("42602", $"invalid enum label \"{SqlText.Short(label)}\"");

    private static OperationError Twice(string label) => PgError.Of("42710", $"enum label \"{label}\" already exists");

    private static int PlaceOf(EnumDeclaration type, string label) => type.Labels.IndexOf(label) is >= 0 and var place ? place
        : throw PgError.BadArgument($"\"{SqlText.Short(label)}\" is not an existing enum label");

    /// <summary>Rows hold labels, so they are rewritten. In an expression a label cannot be told from a text, so that is refused.</summary>
    private void Relabel(EnumDeclaration type, string label, string to)
    {
        var labels = type.Labels.SetItem(PlaceOf(type, label), type.Labels.Contains(to) ? throw Twice(to) : to);
        var users = draft.Schema.Tables.Where(table => table.Columns.Any(IsOfType)).ToList();
        foreach (var table in users)
        {
            foreach (var column in table.Columns.Where(IsOfType))
            {
                draft.Fills[(table.Name, column.Number)] = new ColumnFill.Relabelled(label, to);
                if (column.Default == StoredText.Literal(label)) draft.Put(table.Name, column with { Default = StoredText.Literal(to) });
                else if (column.Type.IsArray && column.Default?.Contains(label, StringComparison.Ordinal) == true) throw InUse(table.Name);
            }
        }

        if (draft.Schema.Declared.Values.FirstOrDefault(NamesLabel) is { } user) throw InUse(user.Name);
        draft.Schema = draft.Schema.ChangeEnum(type.Name, type with { Labels = labels });

        bool IsOfType(ColumnDeclaration column) => column.Type.EnumName == type.Name;

        bool NamesLabel(Declaration declared) => declared switch
        {
            TableDeclaration table => table.StagedAs is null && HasLabel(table),
            ViewDeclaration view => Names(view.Query, readsType: users.Count > 0),
            RoutineDeclaration { HasStandardBody: true } routine when Names(routine.Body, readsType: true) => true,
            _ => UserTypes.TextsOf(declared).Any(text => Names(text, UserTypes.UsedBy(declared).Contains(type.Name))),
        };

        bool HasLabel(TableDeclaration table) => UserTypes.TextsOf(table).Any(text => Names(text, readsType: false))
            || table.Expressions.Any(one => Names(one.Text, one.Columns.Any(column => IsOfType(table.Find(column)!))))
            || table.Columns.Where(IsOfType).SelectMany(column => TriggerEdits.Naming(table, column.Name))
                .Any(trigger => trigger.Condition is { } text && Names(text, readsType: true));

        bool Names(string text, bool readsType) => new StoredText(text) is var stored && stored.HasLiteral(label) && (readsType || stored.CastsTo(type.Name));

        OperationError InUse(string name) => PgError.NotServed($"renaming a label that an expression of \"{name}\" names", "drop that first");
    }

    private void FollowInViews(string old, EnumDeclaration type)
    {
        foreach (var view in draft.Schema.Views.Where(view => view.Columns.Any(column => column.Type.EnumName == old)))
            draft.Put(view with { Columns = [.. view.Columns.Select(Followed)] });

        ColumnDeclaration Followed(ColumnDeclaration column) =>
            column.Type.EnumName == old ? column with { Type = column.Type with { EnumName = type.Name, Labels = type.Labels } } : column;
    }

    /// <summary>Rewrites the stored expressions and queries of some declarations.</summary>
    public void Respell(List<Declaration> all, Func<string, string> respell)
    {
        foreach (var domain in all.OfType<DomainDeclaration>())
        {
            draft.Put(domain with
            {
                Default = domain.Default is null ? null : respell(domain.Default),
                Checks = [.. domain.Checks.Select(check => check with { Condition = Respelled(check.Condition)! })],
            });
        }

        foreach (var routine in all.OfType<RoutineDeclaration>())
        {
            var parameters = routine.Parameters.Select(one => one.Default is { } text ? one with { Default = respell(text) } : one);
            draft.Put(routine with { Parameters = [.. parameters] });
        }

        foreach (var view in all.OfType<ViewDeclaration>()) draft.Put(view with { Query = respell(view.Query) });
        foreach (var table in all.OfType<TableDeclaration>().Where(table => table.StagedAs is null))
        {
            draft.Put(table with
            {
                Columns = [.. table.Columns.Select(column => column with
                {
                    Default = column.Default is null ? null : respell(column.Default),
                    Generated = Respelled(column.Generated),
                })],
                Triggers = TriggerEdits.Respelled(table, respell),
                Checks = [.. table.Checks.Select(check => check with { Condition = Respelled(check.Condition)! })],
                Indexes = [.. table.Indexes.Select(index => index with { Where = Respelled(index.Where), Parts = [.. index.Parts.Select(Part)] })],
            });
        }

        IndexPart Part(IndexPart part) => part with { Expression = Respelled(part.Expression) };

        DeclaredExpression? Respelled(DeclaredExpression? expression) => expression is null ? null : expression with { Text = respell(expression.Text) };
    }
}
