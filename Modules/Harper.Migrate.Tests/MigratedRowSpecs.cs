using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.PostgresMigration;

[StartsProcesses, Slow]
public sealed class MigratedRowSpecs(MigrationServers servers) : IClassFixture<MigrationServers>
{
    private const string UserTypes = """
        CREATE EXTENSION citext; CREATE TYPE mood AS ENUM ('sad', 'so so'); CREATE TYPE address AS (street text, zip int);
        CREATE DOMAIN positive AS int CHECK (VALUE > 0);
        """;

    private static readonly (string Type, string Value)[] Values =
    [
        ("boolean", "t"), ("smallint", "-32768"), ("integer", "7"), ("bigint", "9223372036854775807"), ("real", "1.1e-20"), ("float8", "0.30000000000000004"),
        ("numeric", "12345678901234567890.1230"), ("numeric(6, 2)", "1.5"), ("text", "\uFEFFa\t\\N\r\n\\.\n\"é😀"), ("varchar(9)", ""), ("char(4)", "ab"),
        ("uuid", "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"), ("date", "infinity"), ("time", "23:59:59.999999"), ("timetz", "01:02:03+05:30"),
        ("timestamp", "0001-01-01 00:00:00.000001"), ("timestamptz", "2024-02-29 12:00:00.123456+02"), ("interval", "1 year -2 days 00:00:03.5"),
        ("json", """{"b": 1,  "b": 2.0}"""), ("jsonb", """{"bb": [1.50, null], "c": 1e30}"""), ("jsonb", "null"), ("bytea", @"\x00ff5c"),
        ("inet", "192.0.2.1"), ("tsvector", "cat:1A dog:2"), ("tsquery", "cat & !dog:*"), ("regconfig", "german"), ("citext", "MiXed"), ("mood", "so so"),
        ("address", "(\"Elm, 1\",)"), ("positive", "3"), ("int[]", "{{1,2},{NULL,4}}"), ("text[]", """{"a,b","NULL",""}"""), ("mood[]", "{sad}"),
    ];

    internal static string EveryType => $"""
        {UserTypes} CREATE TABLE item (id int, {string.Join(", ", Values.Select((value, index) => $"c{index} {value.Type}"))});
        INSERT INTO item VALUES (1, {string.Join(", ", Values.Select(value => $"'{value.Value}'"))}); INSERT INTO item VALUES (2)
        """;

    [Fact]
    public async Task Every_type_should_move_and_return_unchanged()
    {
        await using var database = await servers.CreateAsync($"{EveryType}; ALTER TABLE item ADD PRIMARY KEY (id)");
        await MoveAndReturnAsync(database, "UPDATE item SET id = id * 10", "UPDATE item SET c2 = coalesce(c2, 0) + 1");
    }

    [LongRunFact]
    public async Task Every_type_should_be_matched_in_a_table_without_a_key()
    {
        await using var database = await servers.CreateAsync($"{EveryType}; ALTER TABLE item REPLICA IDENTITY FULL");
        await database.FollowAsync();
        Assert.Contains("rules out --reverse", database.Output, StringComparison.Ordinal);
        await database.SourceAsync("UPDATE item SET id = id * 10");
        await MigratedDatabase.AssertFailsAsync("cannot follow public.item", database.CutOverAsync(reverses: true));
        await database.CutOverAsync();
        await database.AssertEqualAsync();
    }

    [LongRunFact]
    public async Task Every_type_of_key_should_identify_its_row()
    {
        var keys = Values.Where(value => value.Type is not ("json" or "tsquery")).Index().ToList();
        await using var database = await servers.CreateAsync(UserTypes + string.Concat(keys.Select(key =>
            $"CREATE TABLE t{key.Index} (id {key.Item.Type} PRIMARY KEY, n int); INSERT INTO t{key.Index} VALUES ('{key.Item.Value}', 1);")));
        await MoveAndReturnAsync(
            database, string.Concat(keys.Select(key => $"UPDATE t{key.Index} SET n = n + 1;")),
            string.Concat(keys.Select(key => $"DELETE FROM t{key.Index};")),
            string.Concat(keys.Select(key => $"INSERT INTO t{key.Index} VALUES ('{key.Item.Value}', 1);")));
    }

    [Fact]
    public async Task Large_values_should_survive_updates_that_do_not_send_them()
    {
        await using var database = await servers.CreateAsync("""
            CREATE TABLE page (id int PRIMARY KEY, n int, body text); ALTER TABLE page ALTER body SET STORAGE EXTERNAL;
            INSERT INTO page VALUES (1, 0, repeat('ab', 3000000)), (2, 0, repeat('c', 9000));
            CREATE TABLE draft (LIKE page INCLUDING STORAGE); ALTER TABLE draft REPLICA IDENTITY FULL; INSERT INTO draft SELECT * FROM page
            """);
        await MoveAndReturnAsync(
            database, "UPDATE page SET n = n + 1; UPDATE draft SET n = n + 1",
            "INSERT INTO page VALUES (3, 0, repeat('d', 9000)); UPDATE page SET id = id + 10 WHERE id > 1; UPDATE page SET n = n + 1 WHERE id > 1");
    }

    [Fact]
    public async Task Triggers_cascades_and_truncation_should_take_effect_once()
    {
        await using var database = await servers.CreateAsync("""
            CREATE SCHEMA "My Shop";
            CREATE TABLE "My Shop"."Order" (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, gone int, twice int GENERATED ALWAYS AS (id * 2) STORED, n int);
            ALTER TABLE "My Shop"."Order" DROP gone;
            CREATE TABLE line (id serial PRIMARY KEY, "order" int REFERENCES "My Shop"."Order" ON DELETE CASCADE ON UPDATE CASCADE, at int UNIQUE DEFERRABLE);
            CREATE TABLE audit (id bigserial PRIMARY KEY, what text);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO audit (what) VALUES (TG_OP); RETURN NULL; END $$;
            CREATE TRIGGER noted AFTER INSERT OR UPDATE OR DELETE ON line FOR EACH ROW EXECUTE FUNCTION note();
            CREATE TRIGGER emptied AFTER TRUNCATE ON line EXECUTE FUNCTION note();
            CREATE MATERIALIZED VIEW total AS SELECT count(*) FROM line;
            INSERT INTO "My Shop"."Order" (n) VALUES (1), (2); INSERT INTO line ("order", at) VALUES (1, 1), (2, 2)
            """);
        await database.SourceAsync("DO $$ BEGIN EXECUTE 'CREATE FUNCTION one() RETURNS int BEGIN ATOMIC SELECT 1; END'; END $$");
        await MoveAndReturnAsync(
            database, "UPDATE line SET at = at + 1", """UPDATE "My Shop"."Order" SET id = DEFAULT""", """DELETE FROM "My Shop"."Order" WHERE n = 1""",
            """
            INSERT INTO line DEFAULT VALUES; TRUNCATE "My Shop"."Order" CASCADE; INSERT INTO "My Shop"."Order" (n) VALUES (1), (2);
            INSERT INTO line ("order", at) SELECT id, n FROM "My Shop"."Order"; REFRESH MATERIALIZED VIEW total
            """);
    }

    [Fact]
    public async Task Random_changes_should_give_the_same_rows_under_every_replica_identity()
    {
        string[] tables = ["plain", "pair", "indexed", "whole", "bag"];
        await using var database = await servers.CreateAsync("""
            CREATE TABLE plain (a int PRIMARY KEY, b int UNIQUE); CREATE TABLE pair (a int, b int, PRIMARY KEY (b, a));
            CREATE TABLE indexed (a int PRIMARY KEY, b int NOT NULL UNIQUE); ALTER TABLE indexed REPLICA IDENTITY USING INDEX indexed_b_key;
            CREATE TABLE whole (a int PRIMARY KEY, b int); ALTER TABLE whole REPLICA IDENTITY FULL;
            CREATE TABLE bag (a int, b int); ALTER TABLE bag REPLICA IDENTITY FULL
            """);
        await database.FollowAsync();
        var random = new Random(1);
        for (var round = 0; round < 10; round++)
        {
            var statements = Enumerable.Range(0, 300).Select(_ => $"BEGIN {Statement()}; EXCEPTION WHEN integrity_constraint_violation THEN END;");
            await database.SourceAsync($"DO $$ BEGIN {string.Concat(statements)} END $$");
            await database.CatchUpAsync();
            await database.AssertEqualAsync();
        }

        string Value() => $"nullif({random.Next(6)}, 0)";

        string Statement()
        {
            var table = tables[random.Next(tables.Length)];
            var oneRow = $"ctid = (SELECT min(ctid) FROM {table} WHERE a IS NOT DISTINCT FROM {Value()})";
            return random.Next(5) switch
            {
                0 => $"DELETE FROM {table} WHERE {oneRow}",
                1 => $"UPDATE {table} SET a = {Value()} WHERE {oneRow}",
                2 => $"UPDATE {table} SET b = {Value()} WHERE {oneRow}",
                _ => $"INSERT INTO {table} VALUES ({Value()}, {Value()})",
            };
        }
    }

    [LongRunFact]
    public async Task A_transaction_of_several_batches_should_keep_its_constraints()
    {
        await using var database = await servers.CreateAsync("""
            CREATE TABLE parent (id int PRIMARY KEY, at int UNIQUE DEFERRABLE, filler text);
            CREATE TABLE child (a int REFERENCES parent, b int, n int, PRIMARY KEY (a, b));
            INSERT INTO parent SELECT n, n, repeat('x', 750) FROM generate_series(1, 11000) n
            """);
        await MoveAndReturnAsync(database, """
            UPDATE parent SET at = at + 1; INSERT INTO child SELECT id, at, 0 FROM parent; UPDATE child SET n = 1 WHERE a % 5 = 0;
            TRUNCATE child; INSERT INTO child VALUES (1, 0, 0)
            """);
    }

    private static async Task MoveAndReturnAsync(MigratedDatabase database, params string[] transactions)
    {
        await database.FollowAsync();
        foreach (var transaction in transactions)
        {
            await database.SourceAsync(transaction);
            await database.CatchUpAsync();
        }

        await database.CutOverAsync(reverses: true);
        await database.AssertEqualAsync();
        foreach (var transaction in transactions) await database.TargetAsync(transaction);
        await database.Migration.FallBackAsync(default);
        await database.AssertEqualAsync();
        await database.AssertSourceIsCleanAsync();
    }
}
