using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>An expression as it was written.</summary>
internal abstract record PgTerm(int At)
{
    public PgTerm WithoutCollation() => this is Operator { Sign: "collate" } collated ? collated.Sides[0].WithoutCollation() : this;

    public sealed record Constant(int At, object? Value, PgType Type) : PgTerm(At);

    public sealed record Parameter(int At, int Number) : PgTerm(At)
    {
        /// <summary>The name of the variable that it stands for.</summary>
        public PgName[]? Path { get; init; }

        public bool HidesColumns { get; init; }
    }

    public sealed record Named(int At, PgName[] Path) : PgTerm(At)
    {
        /// <summary>What the name means if no column has it.</summary>
        public PgTerm? Variable { get; init; }

        /// <summary>A column of this name is an error if the variable turns out to be a row with such a field.</summary>
        public bool MayBeAmbiguous { get; init; }
    }

    /// <param name="IsCopied">It leaves out the columns that COPY FROM would not take back.</param>
    public sealed record Star(int At, PgName[] Table, bool IsCopied = false) : PgTerm(At)
    {
        /// <summary>The row variable that has the name of the table.</summary>
        public PgTerm? Variable { get; init; }
    }

    public sealed record Default(int At) : PgTerm(At);

    /// <summary>An operator, or a form with keywords such as <c>case</c> and <c>in</c>.</summary>
    public sealed record Operator(int At, string Sign, params PgTerm[] Sides) : PgTerm(At)
    {
        /// <summary>Tells <c>(a[2:3])[1]</c> from <c>a[2:3][1]</c>, which has two dimensions.</summary>
        public bool IsParenthesized { get; init; }
    }

    public sealed record Cast(int At, PgTerm Value, PgType Type, params int[] Sizes) : PgTerm(At);

    public sealed record Member(int At, PgTerm Value, PgName Name) : PgTerm(At)
    {
        /// <summary>It is written as <c>(value).*</c>.</summary>
        public bool IsStar { get; init; }
    }

    public sealed record Nested(int At, PgQuery Query, SubQueryKind Kind) : PgTerm(At);

    /// <summary>The new value of a column after <c>SET column[subscript] = value</c>.</summary>
    public sealed record SubscriptAssignment(int At, PgTerm Container, List<PgTerm> Subscripts, PgTerm Value) : PgTerm(At)
    {
        /// <summary>The fields before the subscripts, as in <c>SET column.field = value</c>.</summary>
        public PgName[] Fields { get; init; } = [];
    }

    /// <summary>One of the values of <c>SET (a, b) = (SELECT ...)</c>.</summary>
    public sealed record SubqueryColumn(int At, Nested Row, int Index, int Count) : PgTerm(At);

    /// <summary>A comparison with ANY or ALL of an array or a query.</summary>
    public sealed record Quantified(int At, PgTerm Value, string Sign, bool IsAll, PgTerm Among) : PgTerm(At);

    public sealed record Function(int At, string Name, params PgTerm[] Arguments) : PgTerm(At)
    {
        public bool IsDistinct { get; init; }

        public List<PgOrder> Order { get; init; } = [];

        public bool IsWithinGroup { get; init; }

        public PgTerm? Filter { get; init; }

        public PgWindow? Over { get; init; }

        /// <summary>The name as it was written. Null for special syntax, which never means a user-defined function.</summary>
        public PgName[]? Path { get; init; }

        /// <summary>The names of the last arguments.</summary>
        public List<string> ArgumentNames { get; init; } = [];

        /// <summary>The last argument is an array that follows VARIADIC.</summary>
        public bool IsVariadic { get; init; }

        public bool IsProcedure { get; init; }
    }
}

internal sealed record PgOrder(PgTerm Value, Direction Direction);

internal sealed record PgWindow(string? Base, List<PgTerm> Partition, List<PgOrder> Order, (FrameUnit Unit, PgEdge Start, PgEdge End)? Frame);

/// <param name="Side">-1 before the current row, 0 at it, and 1 after it.</param>
/// <param name="Distance">Null: unbounded.</param>
internal sealed record PgEdge(int Side, PgTerm? Distance);

internal sealed record PgItem(PgTerm Value, string? Alias = null);
