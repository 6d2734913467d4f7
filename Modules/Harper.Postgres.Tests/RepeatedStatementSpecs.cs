using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;

namespace Harper.Tests.Postgres;

/// <summary>What the port remembers from one statement to the next saves work, and never outlasts what it was made from.</summary>
public sealed class RepeatedStatementSpecs(Kennel kennel) : IClassFixture<Kennel>
{
    private readonly LocalNode _node = kennel.Node;

    [Fact]
    public async Task A_text_should_be_described_anew_under_another_schema_role_or_path()
    {
        const string sql = "SELECT * FROM shelf";
        await Kennel.CreateAsync(_node, "shelf", "id:Int size:Int");
        await Kennel.CreateAsync(_node, "shelf", "id:String", "\"database\": \"cellar\",");
        await _node.CallAsync("""
            {"operation": "add_role", "role": "guest", "permission": {"data": {"tables": {"shelf": {"read": true, "insert": false, "update": false,
            "delete": false, "attribute_permissions": [{"attribute_name": "id", "read": true, "insert": false, "update": false}]}}}}}
            """);
        await _node.CallAsync(new { operation = "add_user", role = "guest", username = "gus", password = SecuredNode.Password, active = true });
        using PgProbe admin = await LogInAsync(_node.Address), gus = await LogInAsync(_node.Address, "gus");
        await ExpectAsync(admin, "id:23,size:23");
        await ExpectAsync(gus, "id:23");
        await ExpectAsync(admin, "id:23,size:23");
        await _node.CallAsync(new { operation = "drop_table", table = "shelf" });
        await Kennel.CreateAsync(_node, "shelf", "id:Int size:Float");
        await ExpectAsync(admin, "id:23,size:701");
        await admin.AskAsync("SET search_path = cellar");
        await ExpectAsync(admin, "id:25");

        static async Task ExpectAsync(PgProbe probe, string columns)
        {
            for (var turn = 0; turn < 2; turn++) Assert.Equal($"{columns}; SELECT 0; ready I", await probe.AskInStepsAsync(sql));
        }
    }

    [Fact]
    public async Task A_column_without_a_type_should_be_described_by_the_records_that_it_has_now()
    {
        await Kennel.CreateAsync(_node, "loose", "id:Int v:Any");
        using var probe = await LogInAsync(_node.Address);
        foreach (var (v, type) in new (object, int)[] { (true, 16), ("text", 25) })
        {
            await _node.CallAsync(new { operation = "upsert", table = "loose", records = new[] { new { id = 1, v } } });
            Assert.Equal($"v:{type}; SELECT 0; ready I", await probe.AskInStepsAsync("SELECT v FROM loose WHERE id = 2"));
        }
    }

    [Fact]
    public async Task A_sub_select_over_several_tables_should_become_a_join_only_while_it_fails_for_no_record()
    {
        const string sql = "SELECT count(*) FROM post p "
            + "WHERE EXISTS (SELECT 1 FROM note n JOIN author a ON a.id = n.author WHERE n.post = p.id AND 6 / a.rank > 2 AND 6 / n.size > 0)";
        await Kennel.CreateAsync(_node, "post", "id:Int");
        await Kennel.CreateAsync(_node, "note", "id:Int post:Int* author:Int size:Int");
        await Kennel.CreateAsync(_node, "author", "id:Int rank:Int");
        using var probe = await LogInAsync(_node.Address);
        await probe.AskAsync("INSERT INTO post SELECT generate_series(1, 90); INSERT INTO author VALUES (0, 1), (1, 2), (2, 3);"
            + "INSERT INTO note SELECT g, g, g % 3, 1 FROM generate_series(1, 90) g");
        Assert.Equal("60", await probe.RowsAsync(sql));
        Assert.Contains("join sub-select", await probe.RowsAsync("EXPLAIN ANALYZE " + sql));

        await probe.AskAsync("INSERT INTO note VALUES (91, 91, 0, 0)");
        Assert.Equal("60", await probe.RowsAsync(sql));
        Assert.DoesNotContain("join sub-select", await probe.RowsAsync("EXPLAIN ANALYZE " + sql));
    }
}
