using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.PgDefinition;

namespace Harper.Core.Sql.Postgres;

/// <summary>Finds the database that a definition concerns, and applies it to a draft of that database's schema.</summary>
internal static class Definitions
{
    public static string DatabaseOf(PgDefinition statement, PgCatalog catalog) => statement switch
    {
        _ when NewPathOf(statement) is { } path => SchemaDraft.HomeFor(path, catalog).Database,
        RoutineDefinition routine => RoutineEdits.DatabaseOf(routine, catalog),
        TriggerDefinition trigger => HomeOf(PgKind.Table, [trigger.Table], catalog),
        CreateIndex create => HomeOf(PgKind.Table, [create.Table], catalog),
        CreateDatabase create => DatabaseEdits.Named(create.Kind, create.Name, catalog),
        MaterializedViewDefinition.Refresh refresh => HomeOf(PgKind.Table, [refresh.Name], catalog),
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
        RoutineDefinition.DropRoutines => ["drop_table"],
        Alter or TriggerDefinition or PublicationDefinition => ["create_table", "drop_table"],
        Comment comment when DumpedOptions.AreIn(comment.Words) => ["create_table", "drop_table"],
        _ => ["create_table"],
    };

    public static void Apply(SchemaDraft draft, PgDefinition statement)
    {
        var name = NewPathOf(statement) is { } path ? draft.NameFor(path) : "";
        if (statement is CreateTable or CreateTableAs or CreateSequence && !draft.IsNew(name, statement.IsConditional)) return;
        switch (statement)
        {
            case CreateTable create: new TableEdits(draft, name).Create(create.Parts, create.Options); break;
            case CreateTableAs create: new TableEdits(draft, name).Create(create); break;
            case CreateSequence create: new SequenceEdits(draft).Create(name, create.Options); break;
            case CreateEnum create: new EnumEdits(draft).Create(name, create.Labels); break;
            case CreateComposite create: new UserTypeEdits(draft).Create(name, create.Attributes); break;
            case CreateDomain create: new UserTypeEdits(draft).Create(name, create.Definition); break;
            case CreateView create: new ViewEdits(draft).Create(name, create); break;
            case RoutineDefinition routine: new RoutineEdits(draft, routine).Apply(); break;
            case CreateIndex create: new IndexEdits(draft, draft.TableOrMaterializedView(create.Table).Name).Create(create); break;
            case CreateDatabase create: new DatabaseEdits(draft, create.Kind, create.Name).Create(create.IsConditional); break;
            case Alter { Kind: PgKind.Schema or PgKind.Database } alter:
                new DatabaseEdits(draft, alter.Kind, alter.Name[0].Value).Alter(alter.Steps[0]);
                break;
            case Alter { Kind: PgKind.Type or PgKind.Domain } alter: new UserTypeEdits(draft).Alter(alter); break;
            case Alter alter: AlterRelation(draft, alter); break;
            case Drop { Kind: PgKind.Schema or PgKind.Database } drop:
                foreach (var dropped in drop.Objects) new DatabaseEdits(draft, drop.Kind, dropped[0].Value).Drop(drop);
                break;
            case Drop { Kind: PgKind.Type or PgKind.Domain } drop: new Dropping(draft, drop.Cascades).Types(drop); break;
            case Drop drop: new Dropping(draft, drop.Cascades).Relations(drop.Kind, drop.Objects, drop.IsConditional); break;
            case TriggerDefinition trigger: TriggerEdits.Apply(draft, trigger); break;
            case PublicationDefinition publication: new PublicationEdits(draft, publication).Apply(); break;
            case Truncate truncate: Empty(draft, truncate); break;
            case Comment comment: Describe(draft, comment); break;
        }
    }

    public static PgName[]? NewPathOf(PgDefinition statement) => statement switch
    {
        CreateTable create => create.Name,
        CreateTableAs create => create.Name,
        CreateSequence create => create.Name,
        CreateEnum create => create.Name,
        CreateComposite create => create.Name,
        CreateDomain create => create.Name,
        CreateView create => create.Name,
        MaterializedViewDefinition.Create create => create.Name,
        _ => null,
    };

    private static string HomeOf(PgKind kind, List<PgName[]> paths, PgCatalog catalog) => kind is PgKind.Schema or PgKind.Database
        ? paths.Select(path => DatabaseEdits.Named(kind, path is [var name] ? name.Value : throw SchemaDraft.TwoDatabases(), catalog)).Distinct().ToList()
            is [var only] ? only : throw SchemaDraft.TwoDatabases()
        : paths.Select(path => kind is PgKind.Type or PgKind.Domain ? SchemaDraft.HomeOfType(catalog, path) : SchemaDraft.HomeOfRelation(catalog, path))
            .FirstOrDefault(home => home is not null)?.Database ?? catalog.Settings.Database;

    private static void AlterRelation(SchemaDraft draft, Alter alter)
    {
        if (draft.KindOf(alter.Name) is not { } kind)
        {
            draft.Skip(alter.IsConditional, SchemaDraft.Missing(alter.Name));
            return;
        }

        var name = draft.NameOf(alter.Name);
        if (alter.Kind is PgKind.View or PgKind.Sequence or PgKind.MaterializedView) draft.Require(alter.Kind, alter.Name);
        switch (kind, alter.Steps)
        {
            case (_, [SetTriggerMode { Name: null }]) when draft.Schema.Table(name) is null:
            case (not PgKind.MaterializedView, [PgAlteration.Ignored { Column: null }]):
            case (_, [PolicyStep.Switch { IsEnabled: not true, IsForced: not true }]) when draft.Schema.Table(name)?.RowSecurity is null:
                break;
            case (PgKind.Index, [PgAlteration.SetOptions set]):
                PgTableParser.CheckIndexOptions(set.Options);
                break;
            case (_, [PgAlteration.Rename { IsOfSchema: true } moved]) when draft.Renamed(name, moved) == name:
                break;
            case (PgKind.Sequence, [PgAlteration.Rename { IsOfSchema: true }]) when draft.Schema.Sequence(name)!.Owner is not null:
                throw PgError.Of(PgError.NotServedState, "cannot move an owned sequence into another schema");
            case (PgKind.MaterializedView, _):
                new MaterializedViewEdits(draft).Alter(name, alter.Steps);
                break;
            case (PgKind.Table, _):
                new TableEdits(draft, draft.Table(name).Name).Alter(alter.Steps);
                break;
            case (PgKind.View, [PgAlteration.Rename rename]):
                new ViewEdits(draft).Rename(draft.Schema.View(name)!, draft.Renamed(name, rename));
                break;
            case (PgKind.View, [PgAlteration.RenameColumn rename]):
                new ViewEdits(draft).RenameColumn(draft.Schema.View(name)!, rename.Column.Value, rename.To);
                break;
            case (PgKind.Sequence, [PgAlteration.Rename rename]):
                new SequenceEdits(draft).Rename(name, draft.Renamed(name, rename));
                break;
            case (PgKind.View, [PgAlteration.SetDefault, ..]):
                throw PgError.NotServed("a default for a column of a view", "views are read-only");
            case (PgKind.Sequence, [PgAlteration.SetSequence change]):
                new SequenceEdits(draft).Change(name, change.Options);
                break;
            case (PgKind.Index, [PgAlteration.Rename { IsOfSchema: false } rename]):
                new IndexEdits(draft, draft.TableOfIndex(name).Name).Rename(draft.Short(name), rename.To);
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
        foreach (var name in names) draft.Put(draft.Table(name).Truncated());
        foreach (var sequence in truncate.RestartsIdentity ? names.SelectMany(draft.Schema.SequencesOwnedBy) : [])
            draft.Put(sequence with { Id = draft.NewId(), RestartsWith = null });
    }

    private static void Describe(SchemaDraft draft, Comment comment)
    {
        var (name, words) = (draft.NameOf(comment.Name), comment.Words);
        switch (comment.Kind)
        {
            case PgKind.Schema or PgKind.Database:
                new DatabaseEdits(draft, comment.Kind, comment.Name[0].Value).Comment(words);
                break;
            case PgKind.Type or PgKind.Domain:
            case PgKind.Column when draft.FindType(comment.Name) is CompositeDeclaration:
                new UserTypeEdits(draft).Comment(comment);
                break;
            case PgKind.Constraint:
                new ConstraintEdits(draft, draft.Table(comment.Name).Name).Comment(comment.Part!.Value, words);
                break;
            case PgKind.Column when draft.KindOf(comment.Name) == PgKind.View && draft.Schema.View(name) is { } view:
                var column = SchemaDraft.Column(new TableDeclaration(name) { Columns = view.Columns }, comment.Part!.Value);
                draft.Put(view with { Columns = view.Columns.Replace(column, column with { Comment = words }) });
                break;
            case PgKind.Column:
                draft.Put(name, SchemaDraft.Column(draft.TableOrMaterializedView(comment.Name), comment.Part!.Value) with { Comment = words });
                break;
            case PgKind.Index:
                draft.Require(PgKind.Index, comment.Name);
                new IndexEdits(draft, draft.TableOfIndex(name).Name).Comment(draft.Short(name), words);
                break;
            case PgKind.Table or PgKind.MaterializedView:
                draft.Put(DumpedOptions.Applied(draft, draft.Table(draft.Require(comment.Kind, comment.Name)), words));
                break;
            default:
                draft.Require(comment.Kind, comment.Name);
                draft.Put((draft.Schema.View(name) ?? (Declaration)draft.Schema.Sequence(name)!) with { Comment = words });
                break;
        }
    }
}
