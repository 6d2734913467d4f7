namespace Harper.Core.Sql.Postgres;

/// <summary>The kinds of object that a statement can define.</summary>
internal enum PgKind : byte { Table, Index, Sequence, Type, Domain, View, Schema, Database, Column, Constraint, MaterializedView }

/// <summary>A statement that defines, changes or drops something, as it was written.</summary>
/// <param name="Tag">What the client is told when it has run.</param>
internal abstract record PgDefinition(string Tag) : PgStatement
{
    /// <summary>It has IF EXISTS or IF NOT EXISTS.</summary>
    public bool IsConditional { get; init; }

    /// <summary>Names a clause that released versions accept, although it is not obeyed.</summary>
    public string? Warning { get; init; }

    public sealed record CreateTable(PgName[] Name, List<PgAlteration> Parts, List<PgOption> Options) : PgDefinition("CREATE TABLE");

    public sealed record CreateTableAs(PgName[] Name, List<PgName> Columns, List<PgOption> Options, PgQuery Query, bool HasData)
        : PgDefinition("CREATE TABLE AS");

    /// <summary>PostgreSQL also takes ALTER TABLE for a view, a sequence or an index.</summary>
    public sealed record Alter(PgKind Kind, PgName[] Name, List<PgAlteration> Steps) : PgDefinition($"ALTER {SchemaDraft.WordFor(Kind).ToUpperInvariant()}");

    /// <param name="Name">Null: it is named after its table and columns.</param>
    public sealed record CreateIndex(string? Name, PgName[] Table, bool IsUnique, List<PgIndexPart> Parts) : PgDefinition("CREATE INDEX")
    {
        public bool IsConcurrent { get; init; }

        public string Method { get; init; } = "btree";

        public List<PgName> Included { get; init; } = [];

        public bool AreNullsEqual { get; init; }

        public PgExpression? Where { get; init; }
    }

    public sealed record CreateSequence(PgName[] Name, PgSequenceOptions Options) : PgDefinition("CREATE SEQUENCE");

    public sealed record CreateEnum(PgName[] Name, List<string> Labels) : PgDefinition("CREATE TYPE");

    public sealed record CreateComposite(PgName[] Name, List<PgAlteration> Attributes) : PgDefinition("CREATE TYPE");

    /// <param name="Definition">A domain has the syntax of a column.</param>
    public sealed record CreateDomain(PgName[] Name, PgAlteration.AddColumn Definition) : PgDefinition("CREATE DOMAIN");

    public sealed record CreateView(PgName[] Name, List<PgName> Columns, PgQuery Query, string QueryText, bool Replaces) : PgDefinition("CREATE VIEW");

    /// <summary>CREATE DATABASE or CREATE SCHEMA.</summary>
    public sealed record CreateDatabase(PgKind Kind, string Name) : PgDefinition($"CREATE {Kind.ToString().ToUpperInvariant()}");

    public sealed record Drop(PgKind Kind, List<PgName[]> Objects, bool Cascades) : PgDefinition($"DROP {SchemaDraft.WordFor(Kind).ToUpperInvariant()}")
    {
        public bool IsConcurrent { get; init; }

        /// <summary>WITH (FORCE): the sessions of the database are terminated first.</summary>
        public bool IsForced { get; init; }
    }

    public sealed record Truncate(List<PgName[]> Objects, bool RestartsIdentity, bool Cascades) : PgDefinition("TRUNCATE TABLE");

    /// <param name="Name">For a column or a constraint, that of its table.</param>
    /// <param name="Part">The column or the constraint.</param>
    /// <param name="Words">Null: the comment is removed.</param>
    public sealed record Comment(PgKind Kind, PgName[] Name, PgName? Part, string? Words) : PgDefinition("COMMENT");

    /// <summary>VACUUM, ANALYZE, REINDEX or CHECKPOINT. A node does such work by itself, so all but VACUUM FULL only check names.</summary>
    public sealed record Maintain(string Tag, List<PgName[]> Objects, bool IsFull = false) : PgDefinition(Tag)
    {
        /// <summary>For each object, the columns that are listed after it.</summary>
        public List<List<PgName>> Columns { get; init; } = [];
    }
}

/// <summary>An expression that is stored with its table.</summary>
/// <param name="Text">As it was written. It begins at <paramref name="At"/> of the statement's text.</param>
internal sealed record PgExpression(int At, PgTerm Term, string Text);

/// <summary>One of the options after WITH or SET, such as <c>fillfactor = 100</c>.</summary>
/// <param name="Value">Null: RESET.</param>
internal sealed record PgOption(string Name, string? Value);

internal sealed record PgIndexPart(PgExpression Value, string? OperatorClass, bool IsDescending, bool AreNullsFirst)
{
    /// <summary>The value with its COLLATE clauses, if it has any.</summary>
    public PgTerm? Collated { get; init; }
}

/// <summary>The options of a sequence. Null: the statement does not mention it.</summary>
internal sealed record PgSequenceOptions
{
    public PgType? Type { get; init; }

    public long? Increment { get; init; }

    public PgBound? Least { get; init; }

    public PgBound? Most { get; init; }

    public long? Start { get; init; }

    public PgBound? Restart { get; init; }

    public long? Cache { get; init; }

    public bool? Cycles { get; init; }

    /// <summary>The path of a column. Empty: OWNED BY NONE.</summary>
    public PgName[]? Owner { get; init; }

    /// <summary>Only an identity has it.</summary>
    public PgName[]? Name { get; init; }
}

/// <param name="Value">Null: the default, as NO MINVALUE and a bare RESTART ask for.</param>
internal sealed record PgBound(long? Value);
