using Harper.Tests.Support;
using Harper.Tests.Support.Transcripts;
using Xunit;

namespace Harper.Tests.Sql;

/// <summary>Proves R-SQL-01 and R-SQL-02 on whole nodes.</summary>
public sealed class SqlNodeSpecs
{
    [Fact]
    public async Task Statements_should_be_answered_as_the_original_did()
    {
        await using var node = await SecuredNode.StartAsync("127.14.1.2");
        var replay = new TranscriptReplay(async (entry, body, _) =>
        {
            var answer = await node.CallAsync(body!, SecuredNode.Basic(entry.Auth!.Split(' ', ':')[1]));
            return new ReplayedAnswer(answer.Status, _ => null, answer.Body);
        });
        foreach (var role in (string[])["apprep", "reader", "writer"]) await node.DoAsync($$"""{"operation":"add_role","permission":{"super_user":false},"role":"{{role}}"}""");
        // The original refused that statement. Here it would add records that later answers lack (D141).
        var entries = TranscriptEntry.Load("sql").Where(entry => entry.Name != "INSERT … SELECT").ToList();
        foreach (var entry in entries)
        {
            replay.Names["2026-12-18"] = DateTime.UtcNow.ToString("yyyy-MM-dd");
            await replay.ReplayAsync(entry with { ResponseHeaders = [] }, TestContext.Current.CancellationToken);
        }
        ExpectedMismatches.Check(replay.Mismatches, entries.Select(TranscriptReplay.Id).ToHashSet());

        Assert.DoesNotContain("password", (await node.DoAsync(Sql("SELECT * FROM system.hdb_user"))).ToJsonString(), StringComparison.Ordinal);
        foreach (var sql in (string[])["SELECT username FROM system.hdb_user WHERE password LIKE '$%'", "DELETE FROM system.hdb_user"])
            Assert.Equal(403, (await node.CallAsync(Sql(sql), SecuredNode.Basic("admin"))).Status);
    }

    [Fact]
    public async Task Writes_should_reach_a_peer_and_be_exported_there()
    {
        await using var one = await StartAsync("127.14.1.3", "127.14.1.4");
        await using var other = await StartAsync("127.14.1.4", "127.14.1.3");
        await one.DoAsync("""{"operation":"create_table","table":"dog","primary_key":"id"}""");
        await one.DoAsync(Sql("INSERT INTO dog (id, age) VALUES (1, 3), (2, 5), (3, 7)"));
        await one.DoAsync(Sql("UPDATE dog SET age = age * 2 WHERE age > 3"));
        await one.DoAsync(Sql("DELETE FROM dog WHERE age = 10"));
        var total = Sql("SELECT COUNT(*) AS dogs, SUM(age) AS years FROM dog");
        Assert.True(await Wait.TryUntilAsync(async () => (await other.CallAsync(total, SecuredNode.Basic("admin"))).Body.ToJsonString() == """[{"dogs":2,"years":17}]""", 60));

        Assert.Equal("ERROR", await ExportAsync(other, Sql("DELETE FROM dog")));
        Assert.Equal("COMPLETE", await ExportAsync(other, total));
        Assert.Equal("\"dogs\",\"years\"\n2,17", await File.ReadAllTextAsync(Path.Combine(other.Root, "out.csv")));
    }

    private static string Sql(string statement) => $$"""{"operation":"sql","sql":"{{statement}}"}""";

    private static Task<SecuredNode> StartAsync(string address, string peer) => SecuredNode.StartAsync(address, ("REPLICATION_ROUTES", $"[\"ws://{peer}:9933\"]"));

    private static async Task<string> ExportAsync(SecuredNode node, string search)
    {
        var job = await node.DoAsync($$"""{"operation":"export_local","search_operation":{{search}},"format":"csv","path":"{{node.Root}}","filename":"out"}""");
        var status = "";
        await Wait.TryUntilAsync(async () => (status = (await node.DoAsync($$"""{"operation":"get_job","id":"{{job["job_id"]}}"}"""))[0]!["status"]!.ToString()) is "COMPLETE" or "ERROR", 60);
        return status;
    }
}
