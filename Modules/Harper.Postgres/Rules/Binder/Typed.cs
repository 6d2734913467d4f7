using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>An expression of the engine, with the type that it has in PostgreSQL.</summary>
internal sealed record Typed(Expression Value, PgType Type)
{
    /// <summary>An expression keeps its first type when a cast needs no conversion, since copying a subquery would run it twice.</summary>
    public Expression Value { get; init; } = Value.SqlType is null || (Value is Literal or Placeholder && Value.SqlType != Type.Base)
        ? Value with { SqlType = Type.Base } : Value;

    /// <summary>Never a domain, so that operators and functions see only base types.</summary>
    public PgType Type { get; init; } = Type.Base;

    /// <summary>The domain, or array of one, that a column, variable or cast has given it.</summary>
    public PgType? Domain { get; init; } = Type.HasDomain ? Type : null;

    public PgType DeclaredType => Domain ?? Type;

    public int At => Value.At;

    /// <summary>The number of the parameter that it is; 0: it is none.</summary>
    public int Parameter { get; init; }

    /// <summary>The stored column that it hands on.</summary>
    public (PgTable Table, PgColumn Column)? Origin { get; init; }

    /// <summary>The columns that have one value for each of this key, where the engine cannot know that.</summary>
    public IEnumerable<Expression> Dependents { get; init; } = [];

    /// <summary>Null: the default collation, or a type that has none.</summary>
    public Collation? Collation { get; init; }

    /// <summary>It is a column of a view or subquery that <see cref="DeferredColumns"/> has replaced with its expression.</summary>
    public bool IsDeferred { get; init; }

    /// <summary>The values of a row that is written out, which are compared one by one.</summary>
    public Typed[]? Fields { get; init; }

    /// <summary>It is written as <c>ROW(a, b)</c> or <c>(a, b)</c>. Only two of these compare as unknown if a field is null.</summary>
    public bool IsRowConstructor => Fields is not null && !IsWholeRow;

    public bool IsWholeRow { get; init; }

    /// <summary>A column without a type and without values fits wherever a constant without a type does.</summary>
    public PgType Offered => Origin is { Column.IsBlank: true } ? PgType.Unknown : Type;

    public bool IsVolatile => Value.Parts().Any(Formulas.IsVolatile);

    public static Typed Of(int at, object? value, PgType type) => new(new Literal(at, value) { SqlType = type.Base }, type);

    /// <summary>A call that means the same in the engine as in PostgreSQL.</summary>
    public static Typed Native(int at, string name, PgType type, params IEnumerable<Typed> arguments)
    {
        Typed[] inputs = [.. arguments];
        return new Typed(new Call(at, name, Array.ConvertAll(inputs, input => input.Value)) { SqlType = type.Base }, type).CollatedAs(inputs);
    }

    public static Typed Test(int at, string name, params IEnumerable<Typed> arguments) => Native(at, name, PgType.Bool, arguments);

    /// <summary>What the engine compares to decide whether two values of the type are equal.</summary>
    public Typed EqualityKey() => Type.HasEqualityKey ? new(Kinds.Forms.EqualityKey(Value, Type), Type) : this;

    /// <summary>A result takes its collation from its inputs.</summary>
    public Typed CollatedAs(params ReadOnlySpan<Typed> inputs) =>
        Type.Form != PgForm.Record && Collation.Of(inputs) is { } collation && Collation.AppliesTo(Type) ? this with { Collation = collation } : this;

    public Typed Not() => Test(At, "NOT", this);

    public Typed Is(bool? truth) => Test(At, "IS", this, Of(At, truth, PgType.Bool));

    /// <summary>The same value, where an outer SELECT reads it.</summary>
    public Typed From(string alias, string name, int at) => new(new Column(at, [alias], name), Type == PgType.Unknown ? PgType.Text : DeclaredType)
    {
        Origin = Origin,
        Collation = Collation.Implicit(Collation?.Name),
    };

    public Typed Field(int place) => Native(At, "->", Type.Fields[place].Type, this, Of(At, (double)place, PgType.Int4)) with
    {
        Collation = Fields?[place].Collation,
    };

    public bool IsSameAs(Typed other) => AreSame(Value, other.Value);

    public static bool AreSame(Expression one, Expression other) => (one, other) switch
    {
        (Column left, Column right) => left.Name == right.Name && left.Table[0] == right.Table[0],
        (Call left, Call right) => (left.Name, left.Distinct, left.Arguments.Length) == (right.Name, right.Distinct, right.Arguments.Length)
            && ReferenceEquals(left.Detail, right.Detail) && left.Arguments.Zip(right.Arguments).All(pair => AreSame(pair.First, pair.Second)),
        _ => one.IsSameAs(other),
    };
}

/// <summary>A column of an answer.</summary>
internal sealed record PgOutput(string Name, Typed Value)
{
    public PgType Type => Value.Type == PgType.Unknown ? PgType.Text : Value.Type;
}

/// <summary>A query of the engine. Its columns are named by their places, since PostgreSQL's names may repeat.</summary>
internal sealed record Lowered(SelectStatement Query, List<PgOutput> Columns)
{
    public DeferredColumns? Deferred { get; init; }

    /// <summary>It has a volatile call, or takes an advisory lock.</summary>
    public bool IsVolatile { get; init; }

    public static string NameOf(int place) => $"c{place}";

    public static Lowered Of(List<PgOutput> columns, List<TableSource> from, Expression? where = null)
    {
        List<SelectItem> items = [.. columns.Select((column, place) => new SelectItem(column.Value.Value, NameOf(place)) { SqlType = column.Type })];
        return new(new SelectStatement(items is [] ? ItemsOf([]) : items, from, where), columns);
    }

    /// <summary>The engine needs one column at least.</summary>
    public static List<SelectItem> ItemsOf(IEnumerable<Expression> values) =>
        [.. values.DefaultIfEmpty(new Literal(0, null)).Select((value, place) => new SelectItem(value, NameOf(place)))];

    public static TableSource SourceOf(Relation rows, string alias) => QueryParser.SourceOf(0, rows) with { Alias = alias };

    /// <summary>Adds a column to a SELECT that is not bound yet, and returns its name.</summary>
    public static string Add(List<SelectItem> items, Expression value)
    {
        items.Add(new SelectItem(value, NameOf(items.Count)));
        return items[^1].Name;
    }

    /// <summary>The columns that the query brings into scope when it stands in FROM.</summary>
    public IEnumerable<ScopeColumn> ColumnsAs(string alias) => PgNamespace.ColumnsOf(From(alias))
        .Select((column, index) => Deferred is null ? column : column with { Use = at => Deferred.Use(column.Use(at), index, alias) });

    /// <summary>The columns, as a SELECT reads them that has this query in its FROM.</summary>
    public List<PgOutput> From(string alias) =>
        [.. Columns.Select((column, place) => column with { Value = column.Value.From(alias, NameOf(place), column.Value.At) })];
}
