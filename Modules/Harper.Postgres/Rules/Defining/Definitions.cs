using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.PgDefinition;

namespace Harper.Core.Sql.Postgres;

/// <summary>Finds the database that a definition concerns, and applies it to a draft of that database's schema.</summary>
internal static class Definitions
{
    public static string DatabaseOf(PgDefinition statement, PgCatalog catalog) => statement switch
    {
        CreateTable create => PlaceFor(create.Name, catalog),
        CreateTableAs create => PlaceFor(create.Name, catalog),
        CreateSequence create => PlaceFor(create.Name, catalog),
        CreateEnum create => PlaceFor(create.Name, catalog),
        CreateView create => PlaceFor(create.Name, catalog),
        CreateIndex create => HomeOf(PgKind.Table, [create.Table], catalog),
        CreateDatabase create => DatabaseEdits.Named(create.Kind, create.Name, catalog),
        Alter alter => HomeOf(alter.Kind, [alter.Name], catalog),
        Drop drop => HomeOf(drop.Kind, drop.Objects, catalog),
        Truncate truncate => HomeOf(PgKind.Table, truncate.Objects, catalog),
        Comment comment => HomeOf(comment.Kind, [comment.Name], catalog),
        _ => catalog.Settings.Database,
    };

    /// <summary>The operations that a role with a list of them needs.</summary>
    public static string[] OperationsFor(PgDefinition statement) => statement switch
    {
        CreateDatabase => ["create_database"],
        Drop { Kind: PgKind.Database or PgKind.Schema } => ["drop_database"],
        Drop or Truncate => ["drop_table"],
        Alter => ["create_table", "drop_table"],
        _ => ["create_table"],
    };

    public static void Apply(SchemaDraft draft, PgDefinition statement)
    {
        var name = statement switch
        {
            CreateTable create => create.Name,
            CreateTableAs create => create.Name,
            CreateSequence create => create.Name,
            _ => null,
        };
        if (name is not null && !draft.IsNew(name[^1].Value, statement.IsConditional)) return;
        switch (statement)
        {
            case CreateTable create: new TableEdits(draft, create.Name[^1].Value).Create(create.Parts, create.Options); break;
            case CreateTableAs create: new TableEdits(draft, create.Name[^1].Value).Create(create); break;
            case CreateSequence create: new SequenceEdits(draft).Create(create.Name[^1].Value, create.Options); break;
            case CreateEnum create: new EnumEdits(draft).Create(create.Name[^1].Value, create.Labels); break;
            case CreateView create: new ViewEdits(draft).Create(create); break;
            case CreateIndex create: new IndexEdits(draft, draft.Table(create.Table).Name).Create(create); break;
            case CreateDatabase create: new DatabaseEdits(draft, create.Kind).Create(create.IsConditional); break;
            case Alter { Kind: PgKind.Schema or PgKind.Database } alter: new DatabaseEdits(draft, alter.Kind).Alter(alter.Steps[0]); break;
            case Alter { Kind: PgKind.Type } alter: new EnumEdits(draft).Alter(draft.Enum(alter.Name), alter.Steps[0]); break;
            case Alter alter: AlterRelation(draft, alter); break;
            case Drop { Kind: PgKind.Schema or PgKind.Database } drop: new DatabaseEdits(draft, drop.Kind).Drop(drop); break;
            case Drop { Kind: PgKind.Type } drop: new Dropping(draft, drop.Cascades).Enums(drop.Objects, drop.IsConditional); break;
            case Drop drop: new Dropping(draft, drop.Cascades).Relations(drop.Kind, drop.Objects, drop.IsConditional); break;
            case Truncate truncate: Empty(draft, truncate); break;
            case Comment comment: Describe(draft, comment); break;
        }
    }

    private static string PlaceFor(PgName[] path, PgCatalog catalog) => catalog.SchemasOf(path).Skip(path.Length == 1 ? 1 : 0).FirstOrDefault() switch
    {
        // A fresh node gets the database of the connection with its first table.
        null when (path.Length == 1 ? catalog.Settings.Path : [path[^2].Value]).Contains(catalog.Settings.Database) => catalog.Settings.Database,
        null when path is [.., { Value: "pg_temp" }, _] => throw PgError.NotServed("a temporary object"),
        null => throw PgError.Of("3F000", path.Length == 1 ? "no schema has been selected to create in" : $"schema \"{path[^2]}\" does not exist"),
        PgCatalog.Own or PgCatalog.Standard => throw PgError.Of("42501", $"permission denied to create \"{string.Join('.', path)}\""),
        var schema => schema,
    };

    private static string HomeOf(PgKind kind, List<PgName[]> paths, PgCatalog catalog) => kind is PgKind.Schema or PgKind.Database
        ? DatabaseEdits.Named(kind, paths is [[var only]] ? only.Value : throw SchemaDraft.TwoSchemas(), catalog)
        : paths.Select(path => kind == PgKind.Type ? SchemaDraft.HomeOfEnum(catalog, path) : SchemaDraft.HomeOfRelation(catalog, path))
            .FirstOrDefault(home => home is not null) ?? catalog.Settings.Database;

    private static void AlterRelation(SchemaDraft draft, Alter alter)
    {
        if (draft.KindOf(alter.Name) is not { } kind)
        {
            draft.Skip(alter.IsConditional, SchemaDraft.Missing(alter.Name));
            return;
        }

        var name = alter.Name[^1].Value;
        if (alter.Kind is PgKind.View or PgKind.Sequence) draft.Require(alter.Kind, alter.Name);
        switch (kind, alter.Steps)
        {
            case (_, [PgAlteration.Ignored { Column: null }]) or (PgKind.Index, [PgAlteration.SetOptions]):
                break;
            case (PgKind.Table, _):
                new TableEdits(draft, draft.Table(name).Name).Alter(alter.Steps);
                break;
            case (PgKind.View, [PgAlteration.Rename rename]):
                new ViewEdits(draft).Rename(draft.Schema.View(name)!, rename.To);
                break;
            case (PgKind.View, [PgAlteration.RenameColumn rename]):
                new ViewEdits(draft).RenameColumn(draft.Schema.View(name)!, rename.Column.Value, rename.To);
                break;
            case (PgKind.Sequence, [PgAlteration.Rename rename]):
                new SequenceEdits(draft).Rename(name, draft.Free(rename.To));
                break;
            case (PgKind.Sequence, [PgAlteration.SetSequence change]):
                new SequenceEdits(draft).Change(name, change.Options);
                break;
            case (PgKind.Index, [PgAlteration.Rename rename]):
                new IndexEdits(draft, draft.TableOfIndex(name).Name).Rename(name, rename.To);
                break;
            default:
                throw PgError.Of("42809", $"this ALTER action cannot be performed on the {SchemaDraft.WordFor(kind)} \"{name}\"");
        }
    }

    private static void Empty(SchemaDraft draft, Truncate truncate)
    {
        var names = truncate.Objects.Select(path => draft.Table(path).Name).Distinct().ToList();
        for (var place = 0; place < names.Count; place++)
        {
            foreach (var (child, _) in draft.Schema.ReferencesTo(names[place]).Where(pair => !names.Contains(pair.Child.Name)))
            {
                if (!truncate.Cascades)
                    throw PgError.Of(PgError.NotServedState, $"cannot truncate a table referenced in a foreign key constraint: \"{child.Name}\" needs it");
                draft.Notices.Add(("00000", $"truncate cascades to table \"{child.Name}\""));
                names.Add(child.Name);
            }
        }

        draft.Emptied.UnionWith(names);
        foreach (var name in names) draft.Put(draft.Table(name).Emptied());
        foreach (var sequence in draft.Schema.Sequences.Where(one => truncate.RestartsIdentity && one.Owner is { } owner && names.Contains(owner.Table)))
            draft.Put(sequence with { Id = draft.NewId(), RestartsWith = null });
    }

    private static void Describe(SchemaDraft draft, Comment comment)
    {
        var (name, words) = (comment.Name[^1].Value, comment.Words);
        switch (comment.Kind)
        {
            case PgKind.Schema or PgKind.Database:
                new DatabaseEdits(draft, comment.Kind).Comment(words);
                break;
            case PgKind.Type:
                draft.Put(draft.Enum(comment.Name) with { Comment = words });
                break;
            case PgKind.Constraint:
                new ConstraintEdits(draft, draft.Table(comment.Name).Name).Comment(comment.Part!.Value, words);
                break;
            case PgKind.Column when draft.KindOf(comment.Name) == PgKind.View && draft.Schema.View(name) is { } view:
                var column = SchemaDraft.Column(new TableDeclaration(name) { Columns = view.Columns }, comment.Part!.Value);
                draft.Put(view with { Columns = view.Columns.Replace(column, column with { Comment = words }) });
                break;
            case PgKind.Column:
                draft.Put(name, SchemaDraft.Column(draft.Table(comment.Name), comment.Part!.Value) with { Comment = words });
                break;
            case PgKind.Index:
                draft.Require(PgKind.Index, comment.Name);
                new IndexEdits(draft, draft.TableOfIndex(name).Name).Change(name, index => index with { Comment = words });
                break;
            default:
                draft.Require(comment.Kind, comment.Name);
                draft.Put((draft.Schema.View(name) ?? draft.Schema.Sequence(name) ?? (Declaration)draft.Table(name)) with { Comment = words });
                break;
        }
    }
}
