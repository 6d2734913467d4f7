using Harper.Core.Schema;
using static Harper.Core.Sql.Postgres.PgAlteration;

namespace Harper.Core.Sql.Postgres;

/// <summary>Creates or alters one table, by taking the parts of the statement in PostgreSQL's order.</summary>
internal sealed class TableEdits(SchemaDraft draft, string name)
{
    private readonly ColumnEdits _columns = new(draft, name);
    private readonly ConstraintEdits _constraints = new(draft, name);

    private TableDeclaration Table => draft.Table(name);

    public void Create(List<PgAlteration> parts, List<PgOption> options)
    {
        // The new table may hide a model of the same name.
        var models = parts.OfType<Like>().ToDictionary(like => like, ModelOf);
        Begin(options);
        List<AddConstraint> constraints = [];
        foreach (var part in parts)
        {
            if (part is AddColumn column) _columns.Add(column);
            if (part is Like like) CopyColumns(like, models[like]);
            constraints.AddRange(part switch { AddColumn added => added.Constraints, AddConstraint own => [own], _ => [] });
        }

        foreach (var column in parts.OfType<AddColumn>()) _columns.Complete(column);
        var byKind = WithoutTwins(constraints).OrderBy(PassOf).ToLookup(constraint => constraint is AddForeignKey);
        foreach (var constraint in byKind[false]) _constraints.Add(constraint, isNewTable: true);
        foreach (var like in parts.OfType<Like>()) CopyConstraints(like, models[like]);
        foreach (var foreignKey in byKind[true]) _constraints.Add(foreignKey, isNewTable: true);
        ApplyColumnOptions(options);
    }

    public void Create(PgDefinition.CreateTableAs written)
    {
        var columns = ViewEdits.ColumnsOf(draft, written.Query, draft.Lowering.Query(written.Query), written.Columns);
        Begin(written.Options);
        foreach (var column in columns) _columns.Add(column);
        ApplyColumnOptions(written.Options);
    }

    public void Alter(List<PgAlteration> steps)
    {
        var left = new PriorityQueue<PgAlteration, (int Pass, int Place)>(steps.Select((step, place) => (step, (PassOf(step), place))));
        while (left.TryDequeue(out var step, out var turn))
        {
            if (step is AddColumn added && Table.Find(added.Name) is not null)
            {
                draft.Skip(added.IsConditional, _columns.Twice(added.Name));
                continue;
            }

            Apply(step);
            foreach (var constraint in step is AddColumn column ? WithoutTwins(column.Constraints) : [])
                left.Enqueue(constraint, (PassOf(constraint), turn.Place));
        }

        if (steps.Exists(step => step is SetType)) CheckAfterRetyping();
    }

    /// <summary>So <c>ADD COLUMN id serial, DROP COLUMN id</c> replaces the column, and a foreign key finds a key that stands after it.</summary>
    private static int PassOf(PgAlteration step) => step switch
    {
        DropColumn or DropConstraint or DropIdentity or DropExpression or SetDefault { Value: null } or SetRequired { IsRequired: false } => 0,
        SetType => 1,
        AddColumn => 2,
        SetRequired => 3,
        AddKey { IsPrimary: true } => 4,
        AddKey => 5,
        AddConstraint or SetDefault or AddIdentity => 6,
        _ => 7,
    };

    /// <summary>A column that is PRIMARY KEY and UNIQUE gets one index, under the name that either has.</summary>
    private static List<AddConstraint> WithoutTwins(List<AddConstraint> constraints)
    {
        List<AddConstraint> kept = [];
        foreach (var constraint in constraints.OrderBy(one => one is not AddKey { IsPrimary: true }))
        {
            var twin = constraint is AddKey { IsPrimary: false } key ? kept.FindIndex(other => other is AddKey first && AreTwins(first, key)) : -1;
            if (twin < 0) kept.Add(constraint);
            else kept[twin] = kept[twin] with { Name = kept[twin].Name ?? constraint.Name };
        }

        return kept;

        static bool AreTwins(AddKey one, AddKey other) => one.Columns.Select(column => column.Value).SequenceEqual(other.Columns.Select(column => column.Value))
            && (one.AreNullsEqual, one.IsDeferrable, one.IsDeferred, one.Included.Count) == (other.AreNullsEqual, other.IsDeferrable, other.IsDeferred, 0);
    }

    private void Begin(List<PgOption> options)
    {
        var table = new TableDeclaration(draft.FreeForType(draft.Free(name))) { Placement = draft.Schema.Database.Placement };
        table = TemporaryDefinitions.Marked(draft, table, options);
        var ofTable = options.FindAll(option => option.Name is not (TemporaryDefinitions.OnCommitOption or CounterOption.Name));
        draft.Put(table = TableOptions.Applied(table, ofTable, isNew: true, draft.Schema.Database));
        if (draft.Catalog.IsForDump) DumpedOptions.WarnOfDefault(draft, table);
    }

    private void ApplyColumnOptions(List<PgOption> options)
    {
        foreach (var option in options.Where(option => option.Name == CounterOption.Name)) draft.Put(CounterOption.Applied(Table, option.Value));
    }

    private void Apply(PgAlteration step)
    {
        switch (step)
        {
            case AddColumn column:
                _columns.Add(column);
                _columns.Complete(column);
                break;
            case DropExpression change: _columns.Apply(change); break;
            case DropColumn drop: new Dropping(draft, drop.Cascades).Column(name, drop.Column, drop.IsConditional); break;
            case RenameColumn rename: _columns.Rename(rename); break;
            case SetType change: _columns.Apply(change); break;
            case SetDefault change: _columns.Apply(change); break;
            case SetRequired change: _columns.Apply(change); break;
            case AddIdentity change: _columns.Apply(change); break;
            case SetIdentity change: _columns.Apply(change); break;
            case DropIdentity change: _columns.Apply(change); break;
            case AddConstraint constraint: _constraints.Add(constraint, isNewTable: false); break;
            case DropConstraint drop: new Dropping(draft, drop.Cascades).Constraint(name, drop.Name, drop.IsConditional); break;
            case RenameConstraint rename: _constraints.Rename(rename.Name, rename.To); break;
            case ValidateConstraint validate: _constraints.Validate(validate.Name); break;
            case PolicyStep policy: new PolicyEdits(draft, name).Apply(policy); break;
            case SetDeferral deferral: _constraints.Defer(deferral); break;
            case SetTriggerMode mode: new TriggerEdits(draft, name).Apply(mode); break;
            case SetOptions set: draft.Put(TableOptions.Applied(Table, set.Options, isNew: false, draft.Schema.Database)); break;
            case Ignored { Column: { } column }: SchemaDraft.Column(Table, column); break;
            case Rename rename: Move(draft.Renamed(name, rename), rename.IsOfSchema); break;
        }
    }

    /// <param name="changesSchema">Its indexes and sequences go with it.</param>
    private void Move(string to, bool changesSchema)
    {
        new ViewEdits(draft).FollowRelation(name, draft.FreeForType(draft.Free(to)));
        foreach (var index in changesSchema ? Table.Indexes : []) draft.Free(draft.Beside(to, index.Name));
        foreach (var sequence in changesSchema ? draft.Schema.SequencesOwnedBy(name) : [])
            new SequenceEdits(draft).Rename(sequence.Name, draft.Beside(to, draft.Short(sequence.Name)));
        (draft.Schema, draft.OldNames[to]) = (draft.Schema.RenameTable(name, to), name);
    }

    private void CheckAfterRetyping()
    {
        new TableTerms(draft, Table).CheckAgain();
        foreach (var key in Table.ForeignKeys) _constraints.MatchTypes(key);
        foreach (var (child, key) in draft.Schema.ReferencesTo(name)) new ConstraintEdits(draft, child.Name).MatchTypes(key);
    }

    private TableDeclaration ModelOf(Like like) => draft.KindOf(like.Table) != PgKind.View ? draft.TableOrMaterializedView(like.Table)
        : new TableDeclaration(name) { Columns = draft.Schema.View(draft.Require(PgKind.View, like.Table))!.Columns };

    private void CopyColumns(Like like, TableDeclaration original)
    {
        foreach (var source in original.Columns)
        {
            var copiesDefault = like.Included.Contains("defaults") && source.Identity == IdentityKind.None;
            var column = _columns.Add(new ColumnDeclaration(source.Name, source.Type)
            {
                IsRequired = source.IsRequired,
                Collation = source.Collation,
                Default = copiesDefault ? source.OwnDefault : null,
                DefaultNeeds = source.DefaultNeeds,
                DefaultCreator = copiesDefault && draft.Creator is null ? source.DefaultCreator : null,
                Sequence = copiesDefault ? source.Sequence : null,
                Generated = like.Included.Contains("generated") ? source.Generated : null,
                Comment = like.Included.Contains("comments") ? source.Comment : null,
            });
            if (source.Identity == IdentityKind.None || !like.Included.Contains("identity")) continue;
            var (sequence, model) = (new SequenceEdits(draft).CreateFor(name, column, new()), draft.Schema.Sequence(source.Sequence!)!);
            draft.Put(model with { Name = sequence, Id = draft.NewId(), RestartsWith = null, Owner = new(name, column.Name), Comment = null });
            draft.Put(name, column with { Sequence = sequence, Identity = source.Identity });
        }
    }

    private void CopyConstraints(Like like, TableDeclaration source)
    {
        var copiesComments = like.Included.Contains("comments");
        foreach (var check in like.Included.Contains("constraints") ? source.OwnChecks : [])
        {
            var copy = new CheckDeclaration(_constraints.Free(check.Name), check.Condition) { Comment = copiesComments ? check.Comment : null };
            draft.Put(Table with { Checks = Table.Checks.Add(copy) });
        }

        foreach (var index in like.Included.Contains("indexes") ? source.Indexes : [])
        {
            if (index.Role == IndexRole.PrimaryKey && Table.PrimaryKey is not null)
                throw PgError.Of("42P16", $"multiple primary keys for table \"{name}\" are not allowed");
            new IndexEdits(draft, name).Add(copiesComments ? index : index with { Comment = null, IndexComment = null }, given: null);
        }
    }
}
