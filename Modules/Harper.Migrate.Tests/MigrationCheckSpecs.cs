using Harper.Migrate;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.PostgresMigration.MigratedDatabase;

namespace Harper.Tests.PostgresMigration;

[StartsProcesses, Slow]
public sealed class MigrationCheckSpecs(MigrationServers servers) : IClassFixture<MigrationServers>
{
    private const string Items = "CREATE TABLE item (id serial PRIMARY KEY, name text); INSERT INTO item (name) VALUES ('a')";

    [Fact]
    public async Task The_check_should_list_every_problem_and_change_nothing()
    {
        await using var database = await servers.CreateAsync("""
            CREATE EXTENSION hstore;
            CREATE TABLE booking (id int PRIMARY KEY, during tstzrange);
            CREATE TABLE part (id int PRIMARY KEY) PARTITION BY RANGE (id);
            CREATE COLLATION german (provider = icu, locale = 'de');
            CREATE TABLE word (name text COLLATE german PRIMARY KEY);
            CREATE TABLE log (n float8, day date, list int[]);
            INSERT INTO log VALUES ('NaN', '0044-03-15 BC', '[0:1]={1,2}');
            CREATE UNLOGGED TABLE cache (id int PRIMARY KEY);
            CREATE FUNCTION place() RETURNS text LANGUAGE sql AS 'SELECT ctid::text FROM log';
            SELECT lo_create(0)
            """);
        await database.SourceAsync($"ALTER DATABASE {database.Name} SET TimeZone = 'Asia/Tokyo'; CREATE SCHEMA {database.Name}");
        using var check = database.Command("--check");
        AssertPrinted(
            await check.EndAsync(1), "error: extension hstore", "error: table public.booking", "error: table public.part", "error: table public.word",
            "ALTER TABLE public.log REPLICA IDENTITY FULL", "column public.log.n:", "column public.log.day:", "column public.log.list:",
            "public.cache SET LOGGED", "error: large objects", "warning: function public.place()", "time zone Asia/Tokyo",
            $"error: schema {database.Name}:");
        await AssertFailsAsync("the check failed", database.Start());
        await database.AssertSourceIsCleanAsync();
        Assert.Equal("", await database.TargetAsync("SELECT tablename FROM pg_tables WHERE schemaname IN ('public', 'harper_migrate')"));
    }

    [Fact]
    public async Task An_owner_should_migrate_after_following_the_remedies()
    {
        await using var database = await servers.CreateAsync($"{Items}; CREATE USER ann PASSWORD '{SecuredNode.Password}'");
        var migration = database.Migration with { From = new ServerUrl(database.From.Replace("admin", "ann"), "--from") };
        await AssertFailsAsync("permission denied", migration.CheckAsync(default));
        AssertPrinted(database.Output, "REPLICATION for the user", "GRANT CREATE ON DATABASE", "only its owner");
        await database.SourceAsync($"ALTER ROLE ann REPLICATION; GRANT CREATE ON DATABASE {database.Name} TO ann; ALTER TABLE item OWNER TO ann");
        var running = migration.RunAsync(TestContext.Current.CancellationToken);
        await await Task.WhenAny(running, database.UntilPrintedAsync(Following));
        await migration.CutOverAsync(compares: true, reverse: null, default);
        await running.WaitAsync(Wait.Deadline);
        await database.AssertEqualAsync();
    }

    [Fact]
    public async Task Excluded_objects_should_be_left_out_and_stay_writable()
    {
        await using var database = await servers.CreateAsync($"""
            {Items}; CREATE EXTENSION pg_trgm; CREATE INDEX fuzzy ON item USING gin (name gin_trgm_ops);
            CREATE TABLE "Cache" (a serial, b int GENERATED ALWAYS AS IDENTITY, c point); CREATE INDEX ON "Cache" (a)
            """);
        await database.FollowAsync("pg_trgm", "public.fuzzy", "public.Cache");
        await database.SourceAsync("""INSERT INTO "Cache" DEFAULT VALUES; DELETE FROM "Cache" """);
        await database.CutOverAsync();
        Assert.Equal("item", await database.TargetAsync("SELECT tablename FROM pg_tables WHERE schemaname = 'public'"));
    }

    [Theory]
    [InlineData("CREATE TABLE other (id int)", "not empty")]
    [InlineData("ALTER DATABASE {0} SET harper.consistency = eventual", "not strongly consistent")]
    public async Task An_unsuitable_target_should_be_refused(string statement, string problem)
    {
        await using var database = await servers.CreateAsync(Items);
        await database.TargetAsync(statement.Replace("{0}", database.Name));
        await AssertFailsAsync("the check failed", database.Migration.CheckAsync(default));
        AssertPrinted(database.Output, problem);
    }

    [Fact]
    public async Task Mistakes_should_be_named_without_the_password()
    {
        await using var database = await servers.CreateAsync(Items);
        var migration = database.Migration;
        await AssertFailsAsync("--from must name", (migration with { From = migration.To }).CheckAsync(default));
        await AssertFailsAsync("--to must name", (migration with { To = migration.From }).CheckAsync(default));
        await AssertFailsAsync("CREATE DATABASE", (migration with { To = new ServerUrl(database.To + "x", "--to") }).CheckAsync(default));
        await AssertFailsAsync("--pg-dump", (migration with { PgDump = "no-such-program" }).CheckAsync(default));
        await AssertFailsAsync("has no migration", database.CutOverAsync());
        foreach (var options in (string[][])[[database.From], ["--form=" + database.From], ["--check", "--abort"], ["--to", database.To]])
        {
            using var command = database.Command(options);
            AssertPrinted(await command.EndAsync(1), "harper help migrate");
        }
    }

    private static void AssertPrinted(string output, params string[] parts)
    {
        foreach (var part in parts) Assert.True(output.Contains(part, StringComparison.Ordinal), $"'{part}' is not in:\n{output}");
    }
}
