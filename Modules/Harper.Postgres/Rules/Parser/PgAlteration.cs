using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>One step of an ALTER, or one part of a CREATE TABLE.</summary>
internal abstract record PgAlteration
{
    /// <summary>It has IF EXISTS or IF NOT EXISTS.</summary>
    public bool IsConditional { get; init; }

    /// <param name="Type">A cast to its type.</param>
    public sealed record AddColumn(string Name, PgTerm.Cast Type) : PgAlteration
    {
        public bool IsSerial { get; init; }

        public string? Collation { get; init; }

        /// <summary>Null: it says neither NULL nor NOT NULL.</summary>
        public bool? IsRequired { get; init; }

        public PgExpression? Default { get; init; }

        /// <summary>What GENERATED ALWAYS AS … STORED computes.</summary>
        public PgExpression? Generated { get; init; }

        public PgIdentity? Identity { get; init; }

        public List<AddConstraint> Constraints { get; init; } = [];
    }

    /// <param name="Name">Null: it is named after its table and columns.</param>
    public abstract record AddConstraint(string? Name) : PgAlteration
    {
        public bool IsDeferrable { get; init; }

        public bool IsDeferred { get; init; }

        /// <summary>NOT VALID: the rows that exist are not checked.</summary>
        public bool SkipsRows { get; init; }
    }

    /// <summary>PRIMARY KEY or UNIQUE.</summary>
    public sealed record AddKey(string? Name, bool IsPrimary, List<PgName> Columns) : AddConstraint(Name)
    {
        public bool AreNullsEqual { get; init; }

        public List<PgName> Included { get; init; } = [];

        /// <summary>USING INDEX: this unique index becomes the constraint.</summary>
        public PgName? Index { get; init; }
    }

    public sealed record AddCheck(string? Name, PgExpression Condition) : AddConstraint(Name);

    /// <param name="Referenced">Empty: the primary key.</param>
    public sealed record AddForeignKey(string? Name, List<PgName> Columns, PgName[] Table, List<PgName> Referenced) : AddConstraint(Name)
    {
        public bool MatchesFully { get; init; }

        public ReferentialAction OnDelete { get; init; }

        public ReferentialAction OnUpdate { get; init; }
    }

    /// <param name="Included">What is copied besides the columns, such as <c>defaults</c>.</param>
    public sealed record Like(PgName[] Table, HashSet<string> Included) : PgAlteration;

    public sealed record DropColumn(PgName Column, bool Cascades) : PgAlteration;

    public sealed record SetType(PgName Column, PgTerm.Cast Type, PgExpression? Using) : PgAlteration
    {
        public string? Collation { get; init; }
    }

    /// <param name="Value">Null: DROP DEFAULT.</param>
    public sealed record SetDefault(PgName Column, PgExpression? Value) : PgAlteration;

    public sealed record SetRequired(PgName Column, bool IsRequired) : PgAlteration;

    public sealed record AddIdentity(PgName Column, PgIdentity Identity) : PgAlteration;

    /// <param name="IsAlways">Null: it stays as it is.</param>
    public sealed record SetIdentity(PgName Column, bool? IsAlways, PgSequenceOptions Options) : PgAlteration;

    public sealed record DropIdentity(PgName Column) : PgAlteration;

    public sealed record DropExpression(PgName Column) : PgAlteration;

    public sealed record DropConstraint(PgName Name, bool Cascades) : PgAlteration;

    public sealed record ValidateConstraint(PgName Name) : PgAlteration;

    public sealed record SetDeferral(PgName Name, bool IsDeferrable, bool IsDeferred) : PgAlteration;

    /// <param name="IsOfSchema">SET SCHEMA: it keeps its name, and <paramref name="To"/> is its new schema.</param>
    public sealed record Rename(string To, bool IsOfSchema = false) : PgAlteration;

    public sealed record RenameColumn(PgName Column, string To) : PgAlteration;

    public sealed record RenameConstraint(PgName Name, string To) : PgAlteration;

    public sealed record SetOptions(List<PgOption> Options) : PgAlteration;

    public sealed record SetSequence(PgSequenceOptions Options) : PgAlteration;

    /// <param name="Neighbour">Null: it comes last.</param>
    public sealed record AddLabel(string Label, string? Neighbour, bool IsBefore) : PgAlteration;

    public sealed record RenameLabel(string Label, string To) : PgAlteration;

    /// <summary>It steers what a node does not have, such as an owner or a column's statistics.</summary>
    /// <param name="Column">Null: it is about the whole object.</param>
    public sealed record Ignored(PgName? Column = null) : PgAlteration
    {
        /// <summary>Set for REPLICA IDENTITY, which matters only to publications.</summary>
        public bool? HasFullIdentity { get; init; }

        /// <summary>The user of OWNER TO, which only a materialized view keeps.</summary>
        public PgName? Owner { get; init; }
    }
}

internal sealed record PgIdentity(bool IsAlways, PgSequenceOptions Options);
