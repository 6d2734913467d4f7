using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>A table before and after a statement.</summary>
/// <param name="Before">Null: the statement makes it.</param>
internal sealed record TableChange(TableDeclaration? Before, TableDeclaration After)
{
    public bool IsConversion => Before is not null && Before.Placement != After.Placement;

    /// <summary>Nodes that merge a late write before and after DROP EXPRESSION would keep different values.</summary>
    public bool DropsLocalExpression => Before is not null && After.Placement.HasLocalConstraints
        && Before.Columns.Any(old => old.Generated is not null && After.Columns.Any(column => column.Number == old.Number && column.Generated is null));

    public bool DropsColumns => Before is not null && After.Life.Former.Any(former => former.Value is null && !Before.Life.Former.Contains(former));
}

/// <summary>
/// Says what a draft means for rows. The leader judges all writes of a transaction by the schema at its end, so writes that were made under other rules must
/// not reach it as writes. Their table is rewritten with them instead.
/// </summary>
internal sealed class RowConsequences
{
    private readonly SchemaDraft _draft;
    private readonly Func<string, bool> _isLarge;

    /// <summary>The tables that the statement changes or fills, and the children of the latter.</summary>
    private readonly List<TableChange> _all;

    /// <param name="avoidsRewrite">Whether columns of the table with this name are added and dropped without a rewrite.</param>
    public RowConsequences(SchemaDraft draft, PendingRows pending, Func<string, bool> avoidsRewrite)
    {
        (_draft, _isLarge) = (draft, avoidsRewrite);
        var changes = draft.Schema.ChangesSince(draft.Before);
        var filled = draft.Fills.Keys.Select(fill => fill.Table).Distinct().ToList();
        var names = changes.Select(change => change.After).OfType<TableDeclaration>().Select(table => table.Name)
            .Union(filled).Union(filled.SelectMany(draft.Schema.ReferencesTo).Select(reference => reference.Child.Name));
        _all = [.. names.Order(StringComparer.Ordinal).Select(name => new TableChange(draft.Before.Table(draft.OldNameOf(name)), draft.Table(name)))];
        Changed = _all.FindAll(change => change.Before != change.After);
        Written = pending.First?.Database.Value == draft.Database ? pending.WrittenTables.Select(table => table.Value).ToHashSet() : [];
        if (pending.Temporary?.Database.Value == draft.Database) Written.UnionWith(pending.Temporary.WrittenTables.Select(table => table.Value));
        var affected = changes.Select(change => change.Before).OfType<TableDeclaration>().Select(table => table.Name)
            .Except(_all.Select(change => change.Before?.Name).OfType<string>())
            .Concat(Changed.Where(change => change.Before is not null && !JudgesAlike(change) && !KeepsWrites(change)).Select(change => change.Before!.Name));
        Folded = [.. affected.Concat(draft.Emptied).Where(Written.Contains).Select(name => new TableName(name))];

        // An intent table has the columns and indexes that its target had when it was created.
        var reshaped = _all.Where(change => change.Before is { } before
            && (!before.Indexes.SequenceEqual(change.After.Indexes) || IsFilled(change.After)));
        foreach (var (before, after) in reshaped)
        {
            var name = new TableName(before!.Name);
            if (pending.Intents?.Targets.Contains(name) != true || Folded.Contains(name)) continue;
            var keepsRows = !IsFilled(after) && !after.NeedsRewrite && before.Life.Began > 0 && avoidsRewrite(before.Life.Table);
            (keepsRows ? Reindexed : Folded).Add(name);
        }

        Rewritten = _all.FindAll(change => change.Before is { } before && !draft.Emptied.Contains(before.Name)
            && (change.IsConversion || change.After.NeedsRewrite || RewritesColumns(change, avoidsRewrite) || Folded.Contains(new TableName(before.Name))));

        // A rewrite copies the pending rows, also if it leaves the declaration as it was.
        Folded.UnionWith(Rewritten.Select(change => change.Before!.Name).Where(Written.Contains).Select(name => new TableName(name)));
        foreach (var change in Changed) TableOptions.RefuseWhatCannotHold(draft.Schema, change.Before, change.After, Rewritten.Contains(change));
        PublicationDependencies.RefuseUnpublishedChanges(draft, Written);
    }

    public List<TableChange> Changed { get; }

    /// <summary>The tables whose rows begin a new life.</summary>
    public List<TableChange> Rewritten { get; }

    /// <summary>The tables whose rows get the defaults of new columns on reading.</summary>
    public IEnumerable<TableChange> Defaulted => Changed.Except(Rewritten).Where(change => change.Before is not null && IsFilled(change.After));

    /// <summary>The tables to which the transaction has written, by their names before the statement.</summary>
    public HashSet<string> Written { get; }

    /// <summary>The tables whose pending writes end here, by their names before the statement.</summary>
    public HashSet<TableName> Folded { get; }

    /// <summary>The tables whose pending writes outlast a change of their constraints or columns.</summary>
    public IEnumerable<TableName> Kept =>
        Changed.Where(change => KeepsWrites(change) && !JudgesAlike(change)).Select(change => new TableName(change.Before!.Name));

    /// <summary>The tables whose write intents stay valid, but need other indexes.</summary>
    public HashSet<TableName> Reindexed { get; } = [];

    /// <summary>What the statement changes or rewrites. Any other transaction must keep away from these names until this one has ended.</summary>
    public IEnumerable<string> Names =>
        _draft.Schema.ChangesSince(_draft.Before).OrderBy(pair => pair.Before is null).Select(pair => (pair.After ?? pair.Before)!.Name)
            .Concat(Rewritten.Select(change => change.After.Name))
            .Concat(Folded.Select(table => table.Value))
            .Concat(Changed.SelectMany(change => NamesOfIndexes(change.After).Except(NamesOfIndexes(change.Before))))
            .Distinct();

    /// <summary>Names what the statement adds that a release before 0.4.0 would misread, if there is anything.</summary>
    public string? FeatureNeedingUpgrade => Adds(table => table.HasCollatedExpressions) ? "a stored expression with a collation"
        : Adds(table => table.HasTrimmedReferences) ? "a foreign key from varchar or text to char" : null;

    public bool AddsCounters => Adds(table => table.HasCounters);

    public bool AddsLocalConstraints => Adds(table => table.Placement.HasLocalConstraints)
        || (_draft.Schema.Database.Placement is { LocalConstraints: true } placement && placement != _draft.Before.Database.Placement);

    public bool ConvertsTables => Changed.Exists(change => change.IsConversion);

    /// <summary>Names the first use of storage format 15 in the database. Later ones reach no member that lacks it.</summary>
    public string? FirstExtendedFeature => _draft.Before.HasExtendedFeatures ? null
        : _draft.Schema.ChangesSince(_draft.Before).Select(change => change.After?.ExtendedFeature).FirstOrDefault(name => name is not null);

    public bool AddsValidUniqueIndex => Changed.Exists(change => change.After.Indexes.Any(index =>
        index is { IsUnique: true, IsValid: true } && change.Before?.Indexes.Any(old => old.Name == index.Name) != true));

    /// <summary>The leader then validates again in slices, which concurrent writes would restart.</summary>
    public bool ValidatesUncommittedRows => Changed.Exists(change => _isLarge(change.After.Name))
        && Related.Concat(Changed.Select(change => change.After.Name)).Any(name => Written.Contains(name) || _draft.Schema.Table(name) is { Life.Began: 0 });

    /// <summary>The tables whose rows must not change between the validation of a foreign key and the commit.</summary>
    public IEnumerable<string> Related => OfChangedKeys.Concat(OfWrittenKeys);

    /// <summary>A rewrite preserves a foreign key only if the transaction has written to neither of its tables. Small ones need no slices.</summary>
    private IEnumerable<string> OfWrittenKeys =>
        from change in Rewritten
        let children = _draft.Schema.ReferencesTo(change.After.Name).Select(reference => reference.Child.Name)
        from other in change.After.ForeignKeys.Select(key => key.Table).Concat(children)
        where Written.Contains(change.Before!.Name) || Written.Contains(other)
        where _isLarge(change.Before!.Name) || _isLarge(other)
        select other;

    /// <summary>The tables of foreign keys that are new, or whose columns get new values.</summary>
    private IEnumerable<string> OfChangedKeys =>
        from change in _all
        from key in change.After.ForeignKeys
        where change.Before?.ForeignKeys.Contains(key) != true || IsRecomputed(change.After.Name, key)
        from table in change.Before == change.After ? new[] { change.After.Name, key.Table } : [key.Table]
        select table;

    /// <summary>What new views read, and the inner schemas that get objects. These must keep their names.</summary>
    public IEnumerable<string> Sources =>
        _draft.Schema.ChangesSince(_draft.Before).Select(change => change.After).OfType<ViewDeclaration>()
            .SelectMany(view => view.Reads).Select(source => source.Name)
            .Concat(TypePropagation.TypesInUse(_draft))
            .Concat(NewlyCalled)
            .Concat(PublicationDependencies.NewMembers(_draft))
            .Concat(Names.Select(_draft.Before.PrefixOf).Where(prefix => prefix is not ""));

    private IEnumerable<string> NewlyCalled =>
        from change in _draft.Schema.ChangesSince(_draft.Before)
        from id in (change.After?.RequiredRoutines ?? []).Except(change.Before?.RequiredRoutines ?? [])
        select (_draft.Schema.Routine(id) ?? throw SchemaDraft.TwoDatabases()).Name;

    /// <summary>Each table whose rows must be judged now, with the rules that they are known to keep.</summary>
    public IEnumerable<(string Table, TableDeclaration Kept)> ToValidate =>
        from change in _all
        where change is { Before: not null, After.Placement.HasConstraints: true }
        let kept = change.Before!.ForeignKeys.RemoveAll(key => IsRecomputed(change.After.Name, key))
        where change.Before != change.After || kept.Length < change.Before!.ForeignKeys.Length
        select (change.After.Name, (Rewritten.Contains(change) ? change.After : change.Before!) with { ForeignKeys = kept });

    /// <summary>Whether a deferred check knows its rows or its constraint by names that the statement may change.</summary>
    public bool Affects(SpilledCheck check) => Folded.Contains(check.Table)
        || Changed.Exists(change => change.Before?.ForeignKeys.Any(key => key.Name == check.Constraint) == true);

    public bool IsRecomputed(string child, ForeignKeyDeclaration key) => IsComputed(child, key.Columns) || IsComputed(key.Table, key.ParentColumns);

    private bool Adds(Func<TableDeclaration, bool> has) => Changed.Exists(change => has(change.After) && (change.Before is null || !has(change.Before)));

    private IEnumerable<string> NamesOfIndexes(TableDeclaration? table) => SchemaDraft.IndexesOf(_draft.Before, table);

    /// <summary>The leader does not check local constraints, so earlier writes stay valid as long as their columns mean the same.</summary>
    private bool KeepsWrites(TableChange change) => change is { Before: { } before, After: { Placement.HasLocalConstraints: true } after }
        && !IsFilled(after) && after.Columns.All(column => column.Number > before.LastColumn || before.Find(column.Name)?.Number == column.Number);

    private static bool JudgesAlike(TableChange change) => RulesOf(change.Before!) == RulesOf(change.After);

    private static string RulesOf(TableDeclaration table) => (table with
    {
        Comment = null,
        IsExported = false,
        ReadLeases = null,
        HasFullIdentity = null,
        Triggers = null,
        Columns = [.. table.Columns.Select(column => column with { Comment = null })],
        Indexes = table.Indexes.RemoveAll(index => !index.IsUnique),
    }).ToText();

    private bool IsComputed(string table, ImmutableArray<string> columns) =>
        columns.Any(name => _draft.Schema.Table(table)?.Find(name) is { } column && _draft.Fills.ContainsKey((table, column.Number)));

    private bool RewritesColumns(TableChange change, Func<string, bool> avoidsRewrite)
    {
        var (before, after) = (change.Before!, change.After);
        if (ReferenceEquals(before, after) || !after.Placement.HasConstraints) return IsFilled(after);
        if (change.DropsLocalExpression) return true;
        if (!change.DropsColumns && !IsFilled(after)) return false;
        var areConstant = _draft.Fills.All(fill => fill.Key.Table != after.Name || fill.Value is ColumnFill.Computed { IsConstant: true });
        return !areConstant || before.Life.Began == 0 || !avoidsRewrite(before.Life.Table);
    }

    private bool IsFilled(TableDeclaration table) => _draft.Fills.Keys.Any(fill => fill.Table == table.Name);
}
