using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>The database of a connection is a schema with two names: its own, and <c>public</c>.</summary>
public sealed class SchemaNameSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Dogs = "SELECT nspname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relname = 'dog' AND ";

    /// <summary>NAME stands for the name, and NAM for its first letters.</summary>
    private static readonly string[] Spellings =
    [
        Dogs + "nspname = 'NAME'",
        Dogs + "nspname = ANY (ARRAY['x', 'NAME'])",
        Dogs + "nspname = ANY ('{NAME}')",
        Dogs + "nspname::text IN ('NAME', 'x')",
        Dogs + "nspname LIKE 'NAM%'",
        Dogs + "nspname ILIKE ANY (ARRAY['x', 'NAM%'])",
        Dogs + "nspname ~ '^NAM'",
        Dogs + "upper(left(nspname, 3)) = upper('NAM')",
        Dogs + "length(nspname) = length('NAME')",
        Dogs + "quote_ident(nspname) IS NOT DISTINCT FROM 'NAME'",
        Dogs + "nspname || '.' || relname = 'NAME.dog'",
        Dogs + "nspname || relname LIKE 'NAM%'",
        Dogs + "nspname IN (SELECT 'NAME')",
        Dogs + "EXISTS (SELECT FROM unnest(string_to_array('x,NAME', ',')) s WHERE s = nspname)",
        Dogs + "relnamespace = 'NAME'::regnamespace",
        Dogs + "relnamespace::regnamespace::text LIKE 'NAM%'",
        "SELECT schemaname FROM pg_tables JOIN (VALUES ('NAME', 'dog')) v (schemaname, tablename) USING (schemaname, tablename)",
        "WITH t AS (SELECT table_schema AS s, table_name FROM information_schema.tables) SELECT s FROM t WHERE s LIKE 'NAM%' AND table_name = 'dog'",
        "SELECT schema_name FROM information_schema.schemata WHERE catalog_name = 'data' AND schema_name = 'NAME'",
        "SELECT k.constraint_schema FROM information_schema.table_constraints t JOIN information_schema.key_column_usage k USING (constraint_name) "
            + "WHERE t.table_schema = 'NAME' AND t.table_name = 'dog'",
    ];

    [Theory]
    [InlineData("data", "public")]
    [InlineData("data", "data")]
    [InlineData("public", "public")]
    [InlineData("public", "data")]
    public async Task The_catalog_should_hold_the_name_that_a_statement_asks_for_in_any_spelling(string path, string name)
    {
        using var probe = await LogInAsync(kennel.Node.Address);
        await probe.AskAsync($"SET search_path = {path}");
        foreach (var sql in Spellings.Select(one => one.Replace("NAME", name, StringComparison.Ordinal).Replace("NAM", name[..3], StringComparison.Ordinal)))
            Assert.Equal((sql, name), (sql, await probe.RowsAsync(sql)));
    }

    [Fact]
    public async Task A_parameter_should_ask_for_a_name_anew_in_each_run()
    {
        await using var db = await Kennel.OpenAsync(kennel.Node.Address);
        foreach (var name in (string[])["public", "data", "public"])
        {
            await using var command = new Npgsql.NpgsqlCommand(Dogs + "nspname = ANY ($1)", db) { Parameters = { new() { Value = new[] { name } } } };
            await command.PrepareAsync(TestContext.Current.CancellationToken);
            Assert.Equal(name, await command.ExecuteScalarAsync(TestContext.Current.CancellationToken));
        }
    }

    [Theory]
    [InlineData("true", "data")]
    [InlineData("nspname NOT IN ('pg_catalog', 'information_schema')", "data")]
    [InlineData("nspname NOT IN (SELECT 'pg_catalog')", "data")]
    [InlineData("nspname IN ('public', 'data')", "data")]
    [InlineData("nspname = ANY (current_schemas(false))", "data")]
    [InlineData("relname <> 'public'", "data")]
    [InlineData("nspname <> 'public'", "")]
    [InlineData("nspname <> 'data'", "")]
    public async Task A_table_should_be_listed_once_or_left_out_under_either_name(string condition, string listed)
    {
        using var probe = await LogInAsync(kennel.Node.Address);
        Assert.Equal(listed, await probe.RowsAsync(Dogs + condition));
    }

    [Fact]
    public async Task Both_names_should_be_found_by_one_statement_and_by_stored_values()
    {
        const string Tables = "SELECT schemaname, tablename FROM pg_tables ";
        await Kennel.CreateAsync(kennel.Node, "wanted", "id:String place:String");
        using var probe = await LogInAsync(kennel.Node.Address);
        await probe.AskAsync("INSERT INTO wanted VALUES ('dog', 'public'), ('breed', 'data')");
        foreach (var rest in (string[])
        [
            "WHERE schemaname = 'public' AND tablename = 'dog' OR schemaname = 'data' AND tablename = 'breed'",
            "JOIN wanted ON place = schemaname AND id = tablename",
            "WHERE (schemaname, tablename) IN (SELECT place, id FROM wanted)",
        ])
            Assert.Equal((rest, "data|breed; public|dog"), (rest, await probe.RowsAsync($"{Tables}{rest} ORDER BY 1")));
    }

    [Fact]
    public async Task The_search_path_should_choose_the_name_that_is_shown_unasked()
    {
        using var probe = await LogInAsync(kennel.Node.Address);
        await probe.AskAsync("SET search_path = \"$user\", public");
        Assert.Equal("public", await probe.RowsAsync("SELECT current_schema"));
        Assert.Equal("information_schema; pg_catalog; public", await probe.RowsAsync("SELECT nspname FROM pg_namespace ORDER BY 1"));
    }
}
