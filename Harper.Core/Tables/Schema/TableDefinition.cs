using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Residency;

namespace Harper.Core.Schema;

/// <summary>A time that the node itself writes into an attribute.</summary>
public enum AssignedTime : byte { None, Created, Updated, ExpiresAt }

/// <summary>One attribute of a table.</summary>
/// <param name="Id">Number within the table, never reused; part of index keys.</param>
/// <param name="Type">A GraphQL-style name (ID, String, Int, Long, Float, BigInt, Boolean, Date, Bytes, Blob, Any, ...), or null for dynamic attributes.</param>
/// <param name="Elements">The element type when <paramref name="Type"/> is <c>array</c>.</param>
public sealed record AttributeDefinition(
    int Id, string Name, string? Type = null, bool Indexed = false, bool IsPrimaryKey = false, bool Nullable = true,
    AssignedTime Assigned = AssignedTime.None, string? Elements = null)
{
    /// <summary>When the attribute was explicitly created. 0: it was added because a record had it, or by a program that gave no time.</summary>
    public double Born { get; init; }

    /// <summary>The node fills it with the time at which the record was created or last updated.</summary>
    internal bool IsWriteTime => Assigned is AssignedTime.Created or AssignedTime.Updated;

    /// <summary>No schema file declares the attribute any more. Its values and its index stay, and it has no rules.</summary>
    internal bool HasLeft { get; init; }

    /// <summary>No two records may have the same value. Only an agreed table can keep that promise.</summary>
    internal bool IsUnique { get; init; }

    /// <summary>Stands in place of <see cref="Type"/> for readers that need one. No write is refused for it, and a load widens it.</summary>
    internal UncheckedType Unchecked { get; init; }

    /// <summary>Narrows <see cref="Type"/>, or the type of its elements; null: it was declared with none. <see cref="As"/> sets it.</summary>
    internal ColumnType? Column { get; init; }

    /// <summary>The type of its column in SQL's catalog, whether writes are checked against it or not.</summary>
    internal string? ShownType => Type ?? Unchecked.Name();

    /// <summary>The type in which queries compare its values. Every value has a form as a text, so an unchecked String counts too.</summary>
    internal string? ComparedType => Unchecked == UncheckedType.String ? ShownType : Type;

    /// <summary>The type to which constants are cast before they are compared with its values, or with the elements of its lists.</summary>
    internal string? CastType => Column?.CastName() ?? (Type == Operations.AttributeTypes.Array ? Elements : ComparedType);

    /// <summary>The same attribute as a column of this type.</summary>
    internal AttributeDefinition As(ColumnType column) => this with
    {
        Column = column,
        Type = column.IsArray ? Operations.AttributeTypes.Array : column.PlainType,
        Elements = column.IsArray ? column.PlainType : null,
    };

    /// <summary>Itself, if it has a checked type or its unchecked one holds such values already.</summary>
    internal AttributeDefinition WidenedTo(UncheckedType type) =>
        Type is null && Unchecked.Widened(type) is var wider && wider != Unchecked ? this with { Unchecked = wider } : this;
}

/// <summary>A table as of one commit. It is immutable: requests are encoded against it, and only the committer makes the next one.</summary>
public sealed record TableDefinition
{
    /// <summary>Key prefix of the table's rows; given once per database, never reused.</summary>
    public required int Id { get; init; }

    public required TableName Name { get; init; }

    public required string PrimaryKey { get; init; }

    /// <summary>
    /// True: this definition has only declared attributes, and their types are checked. False: every new attribute of a record is added here and indexed.
    /// </summary>
    public bool SchemaDefined { get; init; }

    /// <summary>True: a record with an undeclared attribute is refused.</summary>
    public bool Sealed { get; init; }

    /// <summary>
    /// Whether the table replicates. Null: if its database does. False: it is not sent, requested or copied. True: it is sent even if the database is not
    /// listed.
    /// </summary>
    public bool? Replicate { get; init; }

    public bool Audit { get; init; } = true;

    /// <summary>Seconds after its version at which a row expires; null: never.</summary>
    public double? ExpirationSeconds { get; init; }

    public double? EvictionSeconds { get; init; }

    public double? ScanIntervalSeconds { get; init; }

    public bool Exported { get; init; }

    /// <summary>The path under which the exported table is served; null: its name.</summary>
    public string? ExportPath { get; init; }

    /// <summary>The table is exported with <c>mqtt: false</c>.</summary>
    internal bool HasNoTopics { get; init; }

    /// <summary>Attributes that records do not hold: relationships and computed values.</summary>
    public DerivedAttributes Derived { get; init; } = DerivedAttributes.None;

    /// <summary>
    /// What lies below the attributes, as JSON; null: nothing that their definitions do not say. <c>attributes</c> spells their types as GraphQL does, and
    /// <c>types</c> has each type that these name, with its <c>fields</c> and <c>sealed</c>, or with its <c>values</c>.
    /// </summary>
    internal string? NestedTypes { get; init; }

    /// <summary>What SQL has declared, from which the rest is derived; null: a schema file, an operation or a peer has made the table.</summary>
    internal TableDeclaration? Declaration { get; init; }

    /// <inheritdoc cref="TableLife.RenamedAt"/>
    internal double RenamedAt => Declaration?.Life.RenamedAt ?? 0;

    /// <summary>SQL has declared it, or it is one of the hidden tables that serve such declarations.</summary>
    internal bool IsOfSql => Declaration is not null || HiddenTables.Has(Name);

    /// <summary>Whether every stored value was judged under the column that it has now.</summary>
    internal bool KeepsItsTypes => (HasLocks || Declaration is { IsTemporary: true }) && Former.IsEmpty;

    /// <summary>A view reads the stored rows under this definition, without the write intents that it would overlay.</summary>
    internal bool IgnoresIntents { get; init; }

    /// <summary>Only the transaction that has changed the table has this definition. Its <see cref="Id"/> is 0 if no rows are stored for it.</summary>
    internal bool IsPending { get; init; }

    /// <summary>When a declaration last changed the rules of the table; 0: never. A node that has no declaration of its own follows the newest.</summary>
    internal double Ruled { get; init; }

    /// <summary>From when on the cluster decides the writes to the table: the earliest such time that this node knows. 0: it is an ordinary table.</summary>
    internal double AgreedSince { get; init; }

    /// <summary>The cluster has decided at this version to drop a table of this name, so no change up to it counts on any node. 0: it never has.</summary>
    internal double DroppedUpTo { get; init; }

    /// <summary>Only the table of nodes has these, for all tables of the cluster. So they outlast a dropped database, and reach a node that joins.</summary>
    internal UsedKeys UsedKeys { get; init; } = UsedKeys.None;

    internal bool IsEndedByDecision => DroppedUpTo > 0 && DroppedUpTo >= Born;

    /// <summary>An agreed table of this name was dropped on this node alone, and this one has not been found equal to that of the others since.</summary>
    internal bool WasDroppedAlone { get; init; }

    /// <summary>The last drop of a table with this name was sent to all nodes.</summary>
    internal bool WasDropReplicated { get; init; }

    internal bool IsAgreed => AgreedSince > 0;

    /// <inheritdoc cref="TablePlacement.HasLocalConstraints"/>
    internal bool HasLocalConstraints => Declaration is { Placement.HasLocalConstraints: true };

    /// <summary>Whether its writers take locks, from the leader or from their own node.</summary>
    internal bool HasLocks => IsAgreed || HasLocalConstraints;

    internal bool HasUnique => Attributes.Any(static attribute => attribute.IsUnique);

    internal bool HasRanked => Attributes.Any(static attribute => attribute.Column is { IsRanked: true });

    /// <summary>This copy of the definition serves writes that are stored as they come.</summary>
    internal bool IsUnchecked { get; init; }

    /// <summary>Whether rows were deleted on this node only (R-NRP-10). Then rows that only peers have do not count as missing here.</summary>
    public bool IsThinned { get; init; }

    /// <summary>Where the records lie; null: every row is whole on every node.</summary>
    public TableResidency? Residency { get; init; }

    /// <summary>Its records must stay inside their <see cref="Border"/>.</summary>
    internal bool IsStrict => Residency is { Rule.IsStrict: true };

    /// <summary>How this node routes the spread table; null: it has a row for every record.</summary>
    internal Routing.TableRouting? Routing { get; init; }

    /// <summary>This node need not have a row for a record that it does not hold.</summary>
    internal bool IsRouted => Routing is { IsRouted: true };

    internal PlacementPolicy Policy => PlacementPolicy.Of(this);

    internal bool Allows(TableFeature feature) => Policy.Allows(feature);

    /// <inheritdoc cref="PlacementPolicy.Refuses"/>
    internal string? Refuses(TableFeature feature) => Policy.Refuses(feature, Name);

    /// <summary>Assigned when the table was created here. A table that is dropped and created again gets another one.</summary>
    public required Guid Incarnation { get; init; }

    /// <summary>
    /// When the table was explicitly created, on any node: the newest such time that this node knows. It distinguishes a table that was created again from the
    /// dropped one. 0: unknown.
    /// </summary>
    public double Born { get; init; }

    /// <summary>
    /// Changes with a lower version were written to an earlier table of this name that was dropped, so streams do not bring them back. 0: there was none.
    /// </summary>
    public double Began { get; init; }

    public required ImmutableArray<AttributeDefinition> Attributes { get; init; }

    internal ImmutableArray<DeclaredIndex> Indexes { get; init; } = [];

    /// <summary>The incomplete indexes, which this definition hides from queries. Only the catalog sets them.</summary>
    internal ImmutableArray<IndexBuild> Builds { get; init; } = [];

    /// <summary>The table as it is described and announced, including the indexes of <see cref="Builds"/>. No query may use it.</summary>
    internal TableDefinition WithAllIndexes { get => Builds.IsEmpty ? this : field!; private init; }

    /// <summary>The dropped attributes, whose values stay in the rows. Only the catalog sets them, for a table that has had no room for a name.</summary>
    internal ImmutableHashSet<string>? DroppedNames { get; init; }

    /// <summary>Only the catalog sets them.</summary>
    internal FormerValues Former { get; init; } = FormerValues.None;

    private AttributeLookup Names { get; init; } = new();

    public AttributeDefinition? Find(string attribute) => Names.Find(Attributes, attribute);

    internal TableDefinition Hiding(ImmutableArray<IndexBuild> builds) => builds.IsEmpty ? this : this with
    {
        Builds = builds,
        WithAllIndexes = this,
        Names = new(),
        Attributes = [.. Attributes.Select(one => builds.Any(build => build.IsOf(one)) ? one with { Indexed = false } : one)],
        Indexes = Indexes.RemoveAll(index => builds.Any(build => build.IsOf(index))),
    };

    /// <summary>Whether a peer's unchecked type widens that of an attribute here. What was dropped and made anew keeps its own.</summary>
    internal bool TakesWiderType(string attribute, UncheckedType type, double tableBorn, double attributeBorn) =>
        type != UncheckedType.None && tableBorn >= Born && Find(attribute) is { } own && attributeBorn >= own.Born && own.WidenedTo(type) != own;

    /// <summary>The declared type of the primary key; null: none.</summary>
    public string? KeyType => Find(PrimaryKey)?.Type;

    /// <summary>The type to which keys from clients are cast, so that a UUID in capitals names its record.</summary>
    internal string? KeyCastType => Find(PrimaryKey) is { } key ? key.Column?.CastName() ?? key.Type : null;

    /// <summary>Whether a key of a number's type is sought as a text too. In a routed table that takes other nodes, so it needs a reason.</summary>
    internal bool MayHaveTextKeys => Routing is not { IsRouted: true, HadTextKeys: false };

    /// <inheritdoc cref="Keys.KeyName.Others"/>
    internal ImmutableArray<Keys.OtherKey> OtherKeysOf(in Keys.KeyName name) => name.Others(KeyType, MayHaveTextKeys);
}
