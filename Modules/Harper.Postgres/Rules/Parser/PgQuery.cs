using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>A query as it was written.</summary>
internal abstract record PgQuery(int At)
{
    public List<PgCommon> With { get; init; } = [];

    public List<PgOrder> Order { get; init; } = [];

    public PgTerm? Limit { get; init; }

    public PgTerm? Offset { get; init; }

    public List<PgLocking> Locking { get; init; } = [];

    public bool IsBare => this is { With: [], Order: [], Limit: null, Offset: null, Locking: [] };

    public sealed record Select(int At, List<PgItem> Items, PgFrom? From, PgTerm? Where = null) : PgQuery(At)
    {
        /// <summary>The values of DISTINCT ON. Empty: all columns. Null: there is no DISTINCT.</summary>
        public List<PgTerm>? Distinct { get; init; }

        public List<PgTerm> Groups { get; init; } = [];

        public PgTerm? Having { get; init; }

        public List<(string Name, PgWindow Window)> Windows { get; init; } = [];

        public static Select AllOf(PgFrom from) => new(from.At, [new PgItem(new PgTerm.Star(from.At, []))], from);
    }

    public sealed record Values(int At, List<List<PgTerm>> Rows) : PgQuery(At);

    /// <summary>Queries that are combined from left to right.</summary>
    public sealed record Combined(int At, List<(string Operator, bool All, PgQuery Query)> Parts) : PgQuery(At);
}

internal sealed record PgCommon(int At, string Name, List<PgName> Columns, PgQuery Query, bool MayRecur)
{
    /// <summary>The unqualified table names in the query that it does not define itself.</summary>
    public List<string> Reads { get; init; } = [];

    public bool IsMaterialized { get; init; }

    /// <summary>Takes the place of <see cref="Query"/>.</summary>
    public PgStatement.Write? Write { get; init; }
}

/// <summary>What stands in FROM.</summary>
internal abstract record PgFrom(int At)
{
    public string? Alias { get; init; }

    public List<PgName> Columns { get; init; } = [];

    public sealed record Table(int At, PgName[] Path) : PgFrom(At);

    public sealed record Nested(int At, PgQuery Query, bool IsLateral = false) : PgFrom(At);

    public sealed record Function(int At, PgTerm.Function Call, bool IsNumbered) : PgFrom(At)
    {
        /// <summary>The column definition list, as in <c>AS x (id int)</c>.</summary>
        public List<(string Name, PgTerm.Cast Type)> Definitions { get; init; } = [];
    }

    /// <param name="Using">Empty: a natural join.</param>
    public sealed record Join(int At, PgFrom Left, PgFrom Right, JoinKind Kind = JoinKind.Inner, PgTerm? On = null, List<PgName>? Using = null) : PgFrom(At)
    {
        /// <summary>Names only the columns of USING.</summary>
        public string? UsingAlias { get; init; }
    }
}
