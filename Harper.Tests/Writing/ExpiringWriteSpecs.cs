using System.Globalization;
using Harper.Tests.Components;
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
