namespace Harper.Core.Sql.Postgres;

/// <param name="HasData">False for WITH NO DATA.</param>
internal abstract record MaterializedViewDefinition(string Tag, PgName[] Name, bool HasData) : PgDefinition(Tag)
{
    /// <summary>Parses what follows CREATE MATERIALIZED VIEW.</summary>
    public static Create ParseCreate(PgTokens tokens, PgQueryParser queries, Func<List<PgOption>> parseOptions)
    {
        var isConditional = tokens.Take("if", "not", "exists");
        var (name, columns, options) = (tokens.ObjectPath(), tokens.Names(), parseOptions());
        var (at, query) = (tokens.Expect("as").At, queries.Parse());
        var view = new CreateView(name, columns, query, tokens.TextFrom(at), Replaces: false);
        return new Create(view, options, ParseData(tokens)) { IsConditional = isConditional };
    }

    /// <summary>Parses what follows REFRESH.</summary>
    public static Refresh ParseRefresh(PgTokens tokens)
    {
        var isConcurrent = tokens.Expect("materialized", "view").Take("concurrently");
        return new Refresh(tokens.ObjectPath(), ParseData(tokens), isConcurrent);
    }

    private static bool ParseData(PgTokens tokens) => tokens.Take("with", "data") || !tokens.Take("with", "no", "data");

    public sealed record Create(CreateView View, List<PgOption> Options, bool HasData)
        : MaterializedViewDefinition("CREATE MATERIALIZED VIEW", View.Name, HasData);

    public sealed record Refresh(PgName[] Name, bool HasData, bool IsConcurrent) : MaterializedViewDefinition("REFRESH MATERIALIZED VIEW", Name, HasData);
}
