using System.Text.Json;
using Harper.Core.Sql.Functions;
using Harper.Core.TextSearch;
using static Harper.Core.Sql.Postgres.PgFunction;
using static Harper.Core.Sql.Postgres.TextSearchValues;

namespace Harper.Core.Sql.Postgres;

/// <summary>The functions of full-text search that parse, match and rank documents.</summary>
internal static class TextSearchFunctions
{
    private static readonly float[] DefaultWeights = [0.1f, 0.2f, 0.4f, 1f];

    public static IEnumerable<PgFunction> All =>
    [
        .. Configured("to_tsvector", "text > tsvector", (a, language) => ValueOf(VectorOf(a, language), a)),
        .. Parsing("to_tsquery", (builder, text) => builder.WithOperators(text)),
        .. Parsing("plainto_tsquery", (builder, text) => builder.Plain(text)),
        .. Parsing("phraseto_tsquery", (builder, text) => builder.Phrase(text)),
        .. Parsing("websearch_to_tsquery", (builder, text) => builder.WebSearch(text)),
        .. Configured("ts_headline", "text tsquery text? > text", (a, language) => HeadlineOf(a.Text(0), a, language)),
        .. OfJson("jsonb"), .. OfJson("json"),
        .. Ranking("ts_rank", ranking => ranking.ByFrequency()), .. Ranking("ts_rank_cd", ranking => ranking.ByCoverDensity()),
        Strict("@@ @@@ ts_match_vq", "tsvector tsquery > bool", a => Matches(Vector(a[0]), Query(a[1]), a)),
        Strict("@@ @@@ ts_match_qv", "tsquery tsvector > bool", a => Matches(Vector(a[1]), Query(a[0]), a)),
        ByDefault("@@", "text tsquery > bool", (a, language) => Matches(VectorOf(a, language), Query(a[1]), a)),
        ByDefault("@@", "text text > bool", (a, language) =>
            Matches(VectorOf(a, language), new QueryBuilder(language, a.Run.Host.CheckDeadline).Plain(a.Text(1)), a)),
        ByDefault("get_current_ts_config", "> regconfig", (_, language) => language.Oid),
        Strict("pg_ts_config_is_visible", "oid > bool", a => SearchConfiguration.Find(a.Whole(0)) is null ? null : true),
        Rows("ts_parse", "text text > tokid:int4 token:text", Tokens),
        .. TextSearchOperators.All,
    ];

    /// <summary>Such a call cannot stand in an index or a generated column.</summary>
    public static bool UsesDefaultConfiguration(PgTerm.Function call) => (call.Name, call.Arguments.Length) is
        ("to_tsvector" or "to_tsquery" or "plainto_tsquery" or "phraseto_tsquery" or "websearch_to_tsquery", 1)
        or ("json_to_tsvector" or "jsonb_to_tsvector" or "ts_headline", 2) or ("get_current_ts_config", 0);

    public static SearchConfiguration ConfigurationOf(long oid) =>
        SearchConfiguration.Find(oid) ?? throw PgError.Of("42704", $"text search configuration with OID {oid} does not exist");

    /// <summary>Replicas are not sent the setting.</summary>
    private static PgFunction ByDefault(string name, string signature, Func<PgArguments, SearchConfiguration, object?> apply)
    {
        var function = Strict(name, signature, a => apply(a, SearchConfiguration.Named(a.Context.Settings[SearchConfiguration.Setting])));
        return function with { Volatility = Volatility.Stable, IsLocal = true };
    }

    private static PgFunction[] Configured(string name, string signature, Func<PgArguments, SearchConfiguration, object?> apply) =>
    [
        ByDefault(name, signature, apply),
        Strict(name, "regconfig " + signature, a => apply(Rest(a), ConfigurationOf(a.Whole(0)))),
    ];

    private static PgFunction[] Parsing(string name, Func<QueryBuilder, string, TsQuery> parse) =>
        Configured(name, "text > tsquery", (a, language) => ValueOf(parse(new QueryBuilder(language, a.Run.Host.CheckDeadline), a.Text(0)), a));

    private static PgFunction[] OfJson(string type) =>
    [
        .. Configured("to_tsvector", $"{type} > tsvector", (a, language) => VectorOfJson(a, language, ["string"])),
        .. Configured($"{type}_to_tsvector", $"{type} jsonb > tsvector", (a, language) => VectorOfJson(a, language, KindsIn(a.Json(1)))),
        .. Configured("ts_headline", $"{type} tsquery text? > {type}", (a, language) =>
            WithStrings(a.Json(0), type == "jsonb" ? " " : "", text => HeadlineOf(text, a, language))),
    ];

    private static PgFunction[] Ranking(string name, Func<DocumentRanking, float> rank)
    {
        return
        [
            Strict(name, "tsvector tsquery int4? > float4", a => Rank(a, DefaultWeights)),
            Strict(name, "_float4 tsvector tsquery int4? > float4", a => Rank(Rest(a), WeightsIn(a.List(0)))),
        ];

        double Rank(PgArguments a, float[] weights) => rank(new(Vector(a[0]), Query(a[1]), weights, (RankNormalization)a.Whole(2), a.Run));
    }

    private static PgArguments Rest(PgArguments a) => a with { Values = a.Values[1..], Types = a.Types[1..] };

    private static bool Matches(TsVector vector, TsQuery query, PgArguments a) => QueryMatcher.Matches(vector, query, a.Run.Host.CheckDeadline);

    private static TsVector VectorOf(PgArguments a, SearchConfiguration language) => language.ToVector([a.Text(0)], a.Run.Host.CheckDeadline);

    private static string HeadlineOf(string document, PgArguments a, SearchConfiguration language) =>
        new Headline(document, Query(a[1]), HeadlineOptions.Parse(a.Text(2)), a.Run).Build(language);

    private static IEnumerable<object?[]> Tokens(PgArguments a) => a.Text(0) is "default" or "pg_catalog.default" && a.Text(1) is var text
        ? new DocumentParser(text, a.Run.Host.CheckDeadline).Tokens().Select(one => new object?[] { (double)one.Type, text[one.Start..one.End] })
        : throw PgError.Of("42704", $"text search parser \"{Syntax.SqlText.Short(a.Text(0))}\" does not exist");

    private static float[] WeightsIn(object?[] given)
    {
        if (given.Length < DefaultWeights.Length) throw PgError.Of("2202E", "array of weight is too short");
        if (Array.IndexOf(given, null) >= 0) throw PgError.Of("22004", "array of weight must not contain nulls");
        float[] weights = [.. given.Zip(DefaultWeights, (item, usual) => PgValue.Float(item!) is >= 0 and var weight ? (float)weight : usual)];
        return weights.Max() <= 1 ? weights : throw PgError.BadArgument("weight out of range");
    }

    private static string[] KindsIn(JsonElement filter)
    {
        JsonElement[] items = filter.ValueKind == JsonValueKind.Array ? [.. filter.EnumerateArray()] : [filter];
        return Array.ConvertAll(items, item => PgJson.TextOf(item)?.ToLowerInvariant() switch
        {
            ("string" or "numeric" or "boolean" or "key" or "all") and var kind => kind,
            _ => throw PgError.BadArgument("wrong flag in flag array: use string, numeric, boolean, key or all"),
        });
    }

    private static PgRankedText VectorOfJson(PgArguments a, SearchConfiguration language, string[] kinds)
    {
        var texts = PartsOf(a.Json(0)).Where(part => kinds.Contains(part.Kind) || kinds.Contains("all")).Select(part => part.Text);
        return ValueOf(language.ToVector(texts, a.Run.Host.CheckDeadline), a);
    }

    private static IEnumerable<(string Kind, string Text)> PartsOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().SelectMany(member => PartsOf(member.Value).Prepend(("key", member.Name))),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(PartsOf),
        JsonValueKind.String => [("string", PgJson.TextOf(value)!)],
        JsonValueKind.Number => [("numeric", value.GetRawText())],
        JsonValueKind.Null => [],
        _ => [("boolean", value.GetRawText())],
    };

    /// <param name="space">Follows each comma and colon.</param>
    private static string WithStrings(JsonElement value, string space, Func<string, string> replace) => value.ValueKind switch
    {
        JsonValueKind.Object => "{" + PgText.Join("," + space, value.EnumerateObject()
            .Select(member => $"{PgJson.Quoted(member.Name)}:{space}{WithStrings(member.Value, space, replace)}")) + "}",
        JsonValueKind.Array => "[" + PgText.Join("," + space, value.EnumerateArray().Select(item => WithStrings(item, space, replace))) + "]",
        JsonValueKind.String => PgJson.Quoted(replace(PgJson.TextOf(value)!)),
        _ => value.GetRawText(),
    };
}
