using System.Globalization;
using System.Text.Json;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>Every road gives a record the same time of expiry (rule 10).</summary>
[Collection(nameof(WritingNode))]
public sealed class ExpiringWriteSpecs(WritingNode writing)
{
    private const string Schema = """
        type Token @table(expiration: 3600) @export { id: ID @primaryKey  uses: Int  until: Date @expiresAt }
        type Copy @table @export { id: ID @primaryKey  from: String }
        """;

    private const string Code = """
        tables.Copy.sourcedFrom({ get: () => ({ from: 'source' }) });
        export class Expiry extends Resource {
          async get() { return [(await tables.Token.get(this.getId())).getExpiresAt()]; }
          async patch() { await tables.Token.patch(this.getId(), { uses: 6 }); }
        }
        """;

    private const long Until = 4_102_444_800_000;

    [Fact]
    public async Task A_time_of_expiry_should_be_obeyed_or_refused_and_let_no_role_end_attributes_that_it_may_not_write()
    {
        var (table, records) = ("Note", new[] { new { id = "lasting", text = "a" } });
        await writing.Node.RefusesAsync(new { operation = "upsert", table, records, expiresAt = "2020-01-01" }, 400, "must be a number");
        var steps = new[] { new { operation = "upsert", table, records } };
        await writing.Node.RefusesAsync(new { operation = "transaction", operations = steps, expiresAt = 1 }, 400, "belongs into each");

        await writing.Node.DoAsync(steps[0]);
        var text = new { attribute_name = "text", read = true, insert = false, update = true };
        var rights = new { read = true, insert = false, update = true, delete = false, attribute_permissions = new[] { text } };
        await writing.Node.DoAsync(new { operation = "add_role", role = "editor", permission = new { data = new { tables = new { Note = rights } } } });
        await writing.Node.DoAsync(new { operation = "add_user", role = "editor", username = "editor", password = SecuredNode.Password, active = true });
        var update = new { operation = "update", table, records, expiresAt = 1 };
        foreach (var call in (object[])[update, new { operation = "transaction", operations = new[] { update } }])
            Assert.StartsWith("403", await writing.Node.AskAsync("/", "POST", JsonSerializer.Serialize(call), "editor", 9925), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_patch_on_any_road_should_keep_the_time_and_a_write_to_a_cache_should_obey_max_age()
    {
        await writing.Node.DoAsync(new Application { ["schema.graphql"] = Schema, ["resources.js"] = Code }.Deployment("expiring"));
        await writing.AskAsync("PUT", "/Token/field", """{"until":"2100-01-01T00:00:00Z"}""");
        await writing.Node.DoAsync(new { operation = "insert", table = "Token", records = new[] { new { id = "own" } }, expiresAt = Until });
        foreach (var id in new[] { "field", "own" })
        {
            Func<Task<string>>[] patches =
            [
                () => writing.AskAsync("PATCH", $"/Token/{id}", """{"uses":1}"""),
                () => writing.Node.TryAsync(new { operation = "update", table = "Token", records = new[] { new { id, uses = 2 } } }),
                () => writing.Node.TryAsync(new { operation = "upsert", table = "Token", records = new[] { new { id, uses = 3 } } }),
                () => writing.Node.TryAsync(new { operation = "sql", sql = $"UPDATE data.Token SET uses = 4 WHERE id = '{id}'" }),
                () => writing.AskAsync("PATCH", $"/Token/{id}", """{"uses":{"__op__":"add","value":1}}"""),
                () => writing.AskAsync("PATCH", $"/Expiry/{id}", "{}"),
            ];
            foreach (var (place, patch) in patches.Index())
            {
                await patch();
                Assert.Equal((place + 1).ToString(CultureInfo.InvariantCulture), await writing.ReadAsync($"/Token/{id}.uses"));
                Assert.Equal($"[{Until}]", await writing.ReadAsync($"/Expiry/{id}"));
            }
        }

        await writing.AskAsync("PUT", "/Copy/fresh", """{"from":"client"}""", ("Cache-Control", "public, max-age=3600"));
        await writing.AskAsync("PUT", "/Copy/stale", """{"from":"client"}""", ("Cache-Control", "max-age=0"));
        Assert.Contains("client", await writing.ReadAsync("/Copy/fresh"), StringComparison.Ordinal);
        Assert.Contains("source", await writing.ReadAsync("/Copy/stale"), StringComparison.Ordinal);
    }
}
