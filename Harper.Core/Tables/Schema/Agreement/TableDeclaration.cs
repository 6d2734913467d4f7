using System.Collections.Immutable;
using Harper.Core.Residency;

namespace Harper.Core.Schema;

internal enum OnCommitAction : byte { PreserveRows, DeleteRows, Drop }

/// <summary>A table as SQL has declared it.</summary>
internal sealed record TableDeclaration(string Name) : Declaration(Name)
{
    /// <summary>The key of the rows where no single column is. It is no column, so SQL neither shows nor takes it.</summary>
    public const string HiddenKey = "__id__";

    /// <summary>The name under which a table with local constraints shows its hidden key, since only that tells duplicates apart.</summary>
    public const string RowId = "ctid";

    /// <summary>In the order of their numbers.</summary>
    public ImmutableArray<ColumnDeclaration> Columns { get; init; } = [];

    /// <summary>The highest number that a column has had.</summary>
    public int LastColumn { get; init; }

    public ImmutableArray<IndexDeclaration> Indexes { get; init; } = [];

    public ImmutableArray<CheckDeclaration> Checks { get; init; } = [];

    public ImmutableArray<ForeignKeyDeclaration> ForeignKeys { get; init; } = [];

    /// <summary>In the order of their names. Null if there are none, so that earlier releases read the same text.</summary>
    public ImmutableArray<TriggerDeclaration>? Triggers { get; init; }

    public TablePlacement Placement { get; init; } = TablePlacement.Agreed;

    /// <summary>REST, GraphQL and MQTT serve it under its name.</summary>
    public bool IsExported { get; init; }

    /// <summary>Null: the setting of the database applies.</summary>
    public bool? ReadLeases { get; init; }

    public RowSecurity? RowSecurity { get; init; }

    /// <summary>REPLICA IDENTITY FULL: publications send the whole old row.</summary>
    public bool? HasFullIdentity { get; init; }

    /// <summary>Set only for a materialized view, which is unpopulated after WITH NO DATA.</summary>
    public bool? IsPopulated { get; init; }

    /// <summary>The owner of a materialized view. Null if a super_user has created it, and empty for the holder of a token.</summary>
    public string? Creator { get; init; }

    /// <summary>Set only for a temporary table, which is never stored.</summary>
    public OnCommitAction? OnCommit { get; init; }

    public TableLife Life { get; init; } = TableLife.None;

    /// <summary>Set if the table has local constraints, and a column was dropped.</summary>
    public ColumnDrop? ColumnDrop { get; init; }

    /// <summary>The hidden table that gathers rows for <see cref="Declaration.Name"/>; null: this declares that table itself.</summary>
    public string? StagedAs { get; init; }

    /// <summary>Set if the hidden table holds write intents, and not a whole new generation of the table.</summary>
    public IntentState? Intents { get; init; }

    internal override string RowKey => RowKeyOf(StagedAs ?? Name);

    internal override IEnumerable<string> RequiredRoutines => Expressions.Select(expression => expression.Text)
        .Concat(Columns.Select(column => column.Default)).SelectMany(RoutineReferences.IdsIn)
        .Concat(AllTriggers.SelectMany(trigger => trigger.RequiredRoutines))
        .Concat(Indexes.SelectMany(index => index.Routines ?? []).Select(routine => routine.Id));

    internal override string? ExtendedFeature => IsMaterializedView ? "a materialized view"
        : Triggers is not null ? "a trigger"
        : RowSecurity is not null ? "row-level security"
        : UserTypes.FeatureOf(Columns) ?? Expressions.Select(expression => expression.Needs)
            .Concat(Columns.Select(column => column.DefaultNeeds)).FirstOrDefault(needs => needs is not null)?.Feature;

    internal IndexDeclaration? PrimaryKey => Indexes.FirstOrDefault(index => index.Role == IndexRole.PrimaryKey);

    internal ImmutableArray<TriggerDeclaration> AllTriggers => Triggers ?? [];

    internal IEnumerable<CheckDeclaration> OwnChecks => Checks.Where(check => check.Domain is null);

    internal bool IsMaterializedView => IsPopulated is not null;

    internal bool IsTemporary => OnCommit is not null;

    internal bool IsFence => StagedAs is not null && HiddenTables.IsFence(StagedAs);

    internal bool HasGenerated => Columns.Any(column => column.Generated is not null);

    internal bool HasCounters => Columns.Any(column => column.IsCounter == true);

    /// <summary>Release 0.3.0 would misread the declaration.</summary>
    internal bool HasOnlineChanges => HasMissingValues || HasCollatedExpressions || HasTrimmedReferences || Indexes.Any(index => !index.IsValid);

    /// <summary>The expressions of its checks, indexes and generated columns.</summary>
    internal IEnumerable<DeclaredExpression> Expressions => Indexes.SelectMany(index => index.Parts.Select(part => part.Expression).Append(index.Where))
        .Concat(Checks.Select(check => check.Condition)).Concat(Columns.Select(column => column.Generated)).OfType<DeclaredExpression>();

    /// <summary>Releases before 0.4.0 ignore collations, so they could compute other index entries and generated values.</summary>
    internal bool HasCollatedExpressions => Expressions.Any(expression => expression.Columns.Any(name => Find(name)?.Collation is not null)
        || expression.Text.Contains(DeclaredExpression.CollationSchema, StringComparison.Ordinal));

    internal bool HasTrimmedReferences => ForeignKeys.Any(key => key.TrimmedColumns is not null);

    internal bool HasMissingValues => Columns.Any(column => column.MissingValue is not null);

    /// <summary>Columns were added or dropped without a rewrite, so records have changed without an entry in the log.</summary>
    internal bool HasUnloggedColumns => HasMissingValues || (Placement.IsByCluster && Life.Former.ContainsValue(null));

    /// <summary>The attribute by which its rows are stored.</summary>
    internal string Key => PrimaryKey is { Parts: [{ Column: { } only }], Deferral: Deferral.NotDeferrable } && Find(only) is { Type.CanBeKey: true }
        ? only : HiddenKey;

    /// <summary>
    /// The rows of its life do not fit it any more: it has another name or key, or a column has a name under which rows hold another one.
    /// The replicas of a spread table compare their rows by name, so it can have no former names.
    /// </summary>
    internal bool NeedsRewrite => Life.Form != 0 && (
        (Life.Table != Name && Life.IsRenamePending is null)
        || Life.Former.GetValueOrDefault(Life.Key, Life.Key) != Key
        || Columns.Any(column => Life.Former.ContainsKey(column.Name))
        || (Placement.Residency is not null && !Life.Former.IsEmpty));

    /// <summary>Stages sort last, so a node hears of the table that takes one over before it hears that the stage has ended.</summary>
    public static string RowKeyOf(string table) => HiddenTables.IsStage(table) ? $"~{table}" : $"table/{table}";

    public ColumnDeclaration? Find(string column)
    {
        foreach (var one in Columns)
            if (one.Name == column) return one;
        return null;
    }

    public TableDeclaration WithTriggers(IEnumerable<TriggerDeclaration> triggers) =>
        this with { Triggers = triggers.OrderBy(one => one.Name, StringComparer.Ordinal).ToImmutableArray() is [_, ..] all ? all : null };

    /// <summary>Gives the column its number.</summary>
    public TableDeclaration WithColumn(ColumnDeclaration column) =>
        this with { Columns = Columns.Add(column with { Number = LastColumn + 1 }), LastColumn = LastColumn + 1, Life = Life.Releasing(column.Name) };

    /// <summary>Replaces the column that has this one's number.</summary>
    public TableDeclaration WithChanged(ColumnDeclaration column) =>
        this with { Columns = [.. Columns.Select(one => one.Number == column.Number ? column : one)] };

    /// <summary>
    /// Stands for <see cref="TableLife.Form"/> in a write whose session has computed defaults and generated values, so that the leader refuses one that has
    /// used former ones, or has missed a trigger. It is even, and so never equals that odd number.
    /// </summary>
    internal int FormWithDefaults()
    {
        var hash = (ulong)(uint)Life.Form;
        foreach (var column in Columns)
            if ((column.Default ?? column.Sequence ?? column.Generated?.Text) is { } text) hash = (hash * 31) + StableHash.Of(text) + (uint)column.Number;
        foreach (var trigger in AllTriggers) hash = (hash * 31) + StableHash.Of(trigger.Name) + (uint)trigger.Events + (uint)trigger.Mode;
        return ((int)hash << 2) | 2;
    }

    /// <summary>The same table, with every constraint that is enforced for new writes marked as valid.</summary>
    public TableDeclaration AsValidated() => this with
    {
        Checks = [.. Checks.Select(check => check with { IsValid = true })],
        ForeignKeys = [.. ForeignKeys.Select(key => key with { IsValid = true })],
        Indexes = [.. Indexes.Select(index => index.IsUnique ? index with { Phase = null } : index)],
    };

    /// <summary>Lets a table with committed rows take its new name without a rewrite.</summary>
    public TableDeclaration RenamedInPlace() => this with { Life = Life with { IsRenamePending = true } };

    /// <summary>The declaration of a stage for this table. Raft commits the rows of every stage.</summary>
    public TableDeclaration AsStage(string name) => this with { StagedAs = name, Placement = TablePlacement.Agreed, ForeignKeys = [], IsExported = false };

    /// <summary>A node that has missed a rename and the truncation still inserts under a column's former name, and those rows count.</summary>
    public TableDeclaration Truncated()
    {
        var emptied = Emptied();
        if (Placement is not { IsByCluster: false, Residency: null } || Life.Former.IsEmpty) return emptied;
        var former = Life.Former.RemoveRange(Columns.Select(column => column.Name));
        return emptied with { Life = emptied.Life with { Former = former, Inherited = [.. former.Keys.Order(StringComparer.Ordinal)] } };
    }

    /// <summary>The same table without its rows.</summary>
    public TableDeclaration Emptied()
    {
        var columns = string.Join('\0', Columns.Select(column => $"{column.Name}\0{column.Type.Spelling}").Append(Key));
        // A write under local locks names no row version, so only its form can tell that a rewrite has converted the row.
        if (Placement.HasLocalConstraints) columns += $"\0local {Columns.Sum(column => column.Conversions)}";
        return this with
        {
            Life = new TableLife(Name, Key, (int)StableHash.Of(columns) | 1),
            Columns = HasMissingValues ? [.. Columns.Select(column => column with { MissingValue = null })] : Columns,
        };
    }
}
