using System.Collections.Immutable;
using Harper.Core.Records;
using Harper.Core.Values;

namespace Harper.Core.Schema;

/// <summary>What a stored expression needs, as the binder found when it was declared. Most need nothing, and store no such record.</summary>
/// <param name="Feature">Names the first function or type that needs storage format 15.</param>
/// <param name="Session">Only a SQL session can compute it.</param>
internal sealed record ExpressionNeeds(string Feature, bool Session = false);

/// <summary>An expression in PostgreSQL's dialect, with the columns that it reads.</summary>
internal sealed record DeclaredExpression(string Text, ImmutableArray<string> Columns)
{
    /// <summary>
    /// Qualifies the collations in a stored expression. Release 0.3.0 ignored COLLATE, and an expression that it stored must keep its meaning, because index
    /// entries were computed from it.
    /// </summary>
    internal const string CollationSchema = "pg_collations";

    public ExpressionNeeds? Needs { get; init; }
}

internal enum IdentityKind : byte { None, ByDefault, Always }

/// <summary>When a constraint is judged.</summary>
internal enum Deferral : byte { NotDeferrable, InitiallyImmediate, InitiallyDeferred }

internal enum ReferentialAction : byte { NoAction, Restrict, Cascade, SetNull, SetDefault }

/// <summary>What an index stands for. The last two are constraints as well.</summary>
internal enum IndexRole : byte { Plain, UniqueIndex, UniqueConstraint, PrimaryKey }

/// <summary>How far CREATE UNIQUE INDEX CONCURRENTLY has come.</summary>
internal enum IndexPhase : byte
{
    /// <summary>Writes maintain the index, and may still add duplicates.</summary>
    Backfill,

    /// <summary>No write may add a duplicate, but earlier ones may exist.</summary>
    Validation,
}

internal sealed record ColumnDeclaration(string Name, ColumnType Type)
{
    /// <summary>Counted from 1. It outlasts a rename, and its table does not give it again.</summary>
    public int Number { get; init; }

    public bool IsRequired { get; init; }

    /// <summary>In PostgreSQL's dialect; null: it has none, or a <see cref="Sequence"/>.</summary>
    public string? Default { get; init; }

    public ExpressionNeeds? DefaultNeeds { get => Default is null ? null : field; init; }

    /// <summary>Who chose the default or the domain. See <see cref="TriggerDeclaration.Creator"/>.</summary>
    public string? DefaultCreator { get; init; }

    /// <summary>Set if <see cref="Default"/> is a copy of its domain's.</summary>
    public bool? InheritsDefault { get; init; }

    public string? DomainDefaultCreator { get => InheritsDefault is null ? null : field; init; }

    internal string? OwnDefault => InheritsDefault is null ? Default : null;

    /// <summary>The encoded value, in base64, of the rows that were stored before the column was added; null: they have none.</summary>
    public string? MissingValue { get; init; }

    /// <summary>How often ALTER COLUMN TYPE has computed new values, which an undo cannot repeat for past rows; null: never.</summary>
    public int? Conversions { get; init; }

    /// <summary>The sequence whose next value is its default, as for a serial or an identity.</summary>
    public string? Sequence { get; init; }

    public IdentityKind Identity { get; init; }

    /// <summary>Null: the default collation.</summary>
    public string? Collation { get; init; }

    /// <summary>What GENERATED ALWAYS AS … STORED computes.</summary>
    public DeclaredExpression? Generated { get; init; }

    public string? Comment { get; init; }

    /// <summary>Set if every update of the column replicates as an increment (ADR 67).</summary>
    public bool? IsCounter { get; init; }

    /// <summary>Whether it is a counter to which a patch assigns a number, from which the writer has to compute an increment.</summary>
    internal bool IsCounterSetBy(in EncodedRecord patch) =>
        IsCounter == true && RecordReader.TryFind(patch, Name, out var value) && ExactAmount.Read(value) is not null;

    internal bool HasDefault => (Default ?? Sequence) is not null;

    /// <summary>Its default may draw from a sequence.</summary>
    internal bool MayDraw => Sequence is not null || Default?.Contains("nextval", StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>As a key it has a default that is neither a random GUID nor a counted number, which are all that a node generates by itself.</summary>
    internal bool NeedsComputedKey => Type.PlainType == "String" ? HasDefault && Default != "gen_random_uuid()" : Default is not null;
}

/// <summary>A column or an expression of an index. Exactly one of the two is set.</summary>
internal sealed record IndexPart(string? Column, DeclaredExpression? Expression = null)
{
    public bool IsDescending { get; init; }

    public bool AreNullsFirst { get; init; }

    public string? OperatorClass { get; init; }

    internal ImmutableArray<string> Reads => Expression?.Columns ?? [Column!];
}

/// <summary>An index, a unique constraint or a primary key.</summary>
internal sealed record IndexDeclaration(string Name, IndexRole Role, ImmutableArray<IndexPart> Parts)
{
    /// <summary>Copies of all functions that its expressions reach, so that its keys depend on this declaration alone.</summary>
    public ImmutableArray<RoutineDeclaration>? Routines { get; init; }

    /// <summary>The rows of a partial index.</summary>
    public DeclaredExpression? Where { get; init; }

    public bool AreNullsEqual { get; init; }

    public Deferral Deferral { get; init; }

    public string Method { get; init; } = "btree";

    public ImmutableArray<string> Included { get; init; } = [];

    public string? Comment { get; init; }

    /// <summary>The comment on the index of a constraint, whose own is <see cref="Comment"/>.</summary>
    public string? IndexComment { get; init; }

    /// <summary>Null: the index is valid.</summary>
    public IndexPhase? Phase { get; init; }

    internal bool IsValid => Phase is null;

    /// <summary>Writes are checked for duplicates.</summary>
    internal bool IsUnique => Role != IndexRole.Plain && Phase != IndexPhase.Backfill;

    internal IEnumerable<string> Reads => Parts.SelectMany(part => part.Reads).Concat(Where?.Columns ?? []).Concat(Included);
}

internal sealed record CheckDeclaration(string Name, DeclaredExpression Condition)
{
    /// <summary>Set if a table has it on behalf of this domain (ADR 59). That for NOT NULL has an empty name.</summary>
    public string? Domain { get; init; }

    /// <summary>False: NOT VALID, so the rows from before it were not judged.</summary>
    public bool IsValid { get; init; } = true;

    public string? Comment { get; init; }
}

/// <param name="Table">The parent, in the same database.</param>
internal sealed record ForeignKeyDeclaration(string Name, ImmutableArray<string> Columns, string Table, ImmutableArray<string> ParentColumns)
{
    public ReferentialAction OnDelete { get; init; }

    public ReferentialAction OnUpdate { get; init; }

    public bool MatchesFully { get; init; }

    /// <summary>A bit for each varchar or text column that references a char, and so is compared without its trailing spaces.</summary>
    public int? TrimmedColumns { get; init; }

    public Deferral Deferral { get; init; }

    /// <inheritdoc cref="CheckDeclaration.IsValid"/>
    public bool IsValid { get; init; } = true;

    public string? Comment { get; init; }
}

/// <summary>The node that has dropped a column, and the position of its log when that transaction began.</summary>
/// <param name="Received">The text of its version vector at that time.</param>
internal sealed record ColumnDrop(string Node, double Position, string Received);

/// <summary>Who decides the writes to a table, and where its rows lie.</summary>
/// <param name="Residency">The rule of a spread table, as JSON.</param>
internal sealed record TablePlacement(bool IsByCluster, string? Residency = null)
{
    public static readonly TablePlacement Agreed = new(true), Ordinary = new(false);

    /// <summary>The option <c>constraints = local</c>. A database keeps it while its other options leave it without effect.</summary>
    public bool? LocalConstraints { get; init; }

    internal bool HasAllRowsOnEachNode => Residency is null;

    /// <summary>The node that accepts a write grants its locks and checks its constraints (ADR 68).</summary>
    internal bool HasLocalConstraints => LocalConstraints == true && !IsByCluster && Residency is null;

    /// <summary>Whether unique keys and foreign keys are enforced.</summary>
    internal bool HasConstraints => IsByCluster || HasLocalConstraints;
}
