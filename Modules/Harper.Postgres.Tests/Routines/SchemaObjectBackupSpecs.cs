using Harper.Tests.Buckets;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Carries one object of each kind of storage format 15 through dumps, a restart, a new node and a restore.</summary>
[Slow, StartsProcesses]
public sealed class SchemaObjectBackupSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private const string Objects = """
        CREATE SCHEMA util;
        CREATE FUNCTION util.fold(t text, suffix text DEFAULT '') RETURNS text LANGUAGE sql IMMUTABLE STRICT AS 'SELECT lower(t) || suffix';
        CREATE DOMAIN label AS text CHECK (util.fold(VALUE) <> 'none');
        CREATE TYPE size AS (width int, height int);
        CREATE TABLE page (
            id int PRIMARY KEY, title label DEFAULT util.fold('NEW'), size size, edits int DEFAULT 0, CHECK (util.fold(title) <> ''),
            words tsvector GENERATED ALWAYS AS (to_tsvector('english', util.fold(title))) STORED);
        CREATE UNIQUE INDEX ON page (util.fold(title));
        CREATE INDEX ON page USING gin (words);
        CREATE FUNCTION count_edit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.edits := OLD.edits + 1; RETURN NEW; END';
        CREATE TRIGGER edited BEFORE UPDATE ON page FOR EACH ROW WHEN (util.fold(NEW.title) <> 'x') EXECUTE FUNCTION count_edit();
        CREATE FUNCTION area(s size) RETURNS int IMMUTABLE RETURN (s).width * (s).height;
        CREATE FUNCTION all_areas() RETURNS bigint STABLE BEGIN ATOMIC SELECT sum(area(size)) FROM page; END;
        CREATE FUNCTION find(q text) RETURNS SETOF page LANGUAGE sql STABLE SECURITY DEFINER SET search_path = public
            AS $$SELECT * FROM page WHERE words @@ to_tsquery('english', q)$$;
        CREATE PROCEDURE retitle(k int, INOUT t label) LANGUAGE plpgsql AS 'BEGIN UPDATE page SET title = t WHERE id = k; END';
        COMMENT ON PROCEDURE retitle IS 'renames a page';
        REVOKE EXECUTE ON FUNCTION find FROM PUBLIC;
        INSERT INTO page (id, title, size) VALUES (1, 'Running dogs', (2, 3)), (2, DEFAULT, (4, 5));
        CREATE VIEW a_dog AS SELECT id, edits, area(size) FROM find('dog');
        CREATE MATERIALIZED VIEW areas AS SELECT id, area(size) FROM page;
        CREATE TABLE diary (id int PRIMARY KEY, owner text);
        ALTER TABLE diary ENABLE ROW LEVEL SECURITY;
        CREATE POLICY own ON diary USING (owner = current_user)
        """;

    private static readonly string[] Uses =
    [
        "BEGIN; CALL retitle(2, 'A dog'); SELECT *, all_areas() FROM a_dog ORDER BY id; ROLLBACK",
        "INSERT INTO page (id, title) VALUES (3, 'NEW')",
        "INSERT INTO page (id, title) VALUES (3, 'None')",
        "SELECT * FROM areas ORDER BY id",
        "SELECT policyname, obj_description('retitle'::regproc, 'pg_proc') FROM pg_policies",
        "SELECT pg_get_functiondef(oid), proacl::text FROM pg_proc WHERE proname IN ('find', 'fold') ORDER BY proname",
    ];

    [Fact]
    public async Task A_dump_should_carry_them_to_PostgreSQL_and_back()
    {
        var (pair, copy) = (await DatabasePair.CreateAsync(kennel, "original"), await DatabasePair.CreateAsync(kennel, "copied"));
        var expected = await CreateAsync(pair.Real, pair.Name);
        DatabasePair.AssertSame(expected, await CreateAsync(pair.Ours, pair.Name));
        string[] describe = ["psql", "-X", @"-c\df", @"-c\df+ util.*", @"-c\sf retitle"];
        DatabasePair.AssertSame(await pair.RunAsync(pair.Real, describe), await pair.RunAsync(pair.Ours, describe));

        using var folder = new TemporaryFolder();
        foreach (var (from, source, target) in new[] { (pair, pair.Ours, copy.Real), (copy, copy.Real, copy.Ours) })
        {
            var said = await from.RunAsync(source, "pg_dump", "--file", folder.Below("dump.sql"));
            Assert.True(said == "", said);
            said = await copy.LoadAsync(target, folder.Below("dump.sql"), "--quiet", "--echo-errors");
            Assert.False(said.Contains("ERROR", StringComparison.Ordinal), said);
            DatabasePair.AssertSame(expected, await UseAsync(target, copy.Name));
        }
    }

    [Fact]
    public async Task A_restart_a_joining_node_and_a_restore_from_the_bucket_should_have_them()
    {
        using var folder = new TemporaryFolder();
        var (prefix, bucket) = (Loopback.TakePrefix(), new TestBucket("file://" + Directory.CreateDirectory(folder.Below("bucket")).FullName));
        await using LocalNode first = NodeOf(1, [("STORAGE_BUCKET_URL", bucket.Url), .. bucket.Secrets]), restored = NodeOf(2), joining = NodeOf(3);
        await first.StartAndWaitAsync();
        var expected = await CreateAsync(first.Address, "data");
        await first.StopAsync();
        await first.StartAgainAsync();
        await UntilSameAsync(first);

        await first.Running.Bucket.ReachAsync(TestBucket.Now, TestContext.Current.CancellationToken);
        await first.StopAsync();
        await bucket.RestoreAsync(restored);
        await restored.StartAgainAsync();
        await UntilSameAsync(restored);

        await TestBucket.JoinAsync(await joining.StartAndWaitAsync(), restored);
        await UntilSameAsync(joining);

        LocalNode NodeOf(int number, params (string, string)[] keys) =>
            new($"{prefix}.{number}", [("POSTGRES_PORT", "5432"), ("REPLICATION_URL", $"ws://{prefix}.{number}:9933"), .. keys]);

        Task UntilSameAsync(LocalNode node) => Wait.UntilAsync(
            async () => await UseAsync(node.Address, "data") == expected, $"{node.Address} has all objects", ask: () => UseAsync(node.Address, "data"));
    }

    private static async Task<string> CreateAsync(string host, string database)
    {
        using var probe = await PgProbe.LogInToAsync(host, database);
        Assert.False((await probe.AskAsync(Objects)).Contains("error ", StringComparison.Ordinal), probe.Complaint);
        return await UseAsync(host, database);
    }

    private static Task<string> UseAsync(string host, string database) =>
        Kennel.RunAsync(host, "psql", ["-XAt", "-vVERBOSITY=sqlstate", "-d" + database, .. Uses.Select(sql => "-c" + sql)]);
}
