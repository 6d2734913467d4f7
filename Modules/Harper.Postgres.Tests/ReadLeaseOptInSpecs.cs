using Harper.Core.Identity;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Postgres.PgProbe;
using static Harper.Tests.Postgres.Regions;

namespace Harper.Tests.Postgres;

/// <summary>A node without the setting reads its own replica, so an opt-in must not succeed before every node has it.</summary>
[Slow]
public sealed class ReadLeaseOptInSpecs(Regions regions) : IClassFixture<Regions>
{
    private readonly string _table = $"t{Guid.NewGuid():N}";

    [Theory]
    [InlineData("ALTER TABLE")]
    [InlineData("ALTER DATABASE")]
    [InlineData("set_read_leases")]
    [InlineData("deploy_component")]
    public async Task An_opt_in_should_be_refused_until_it_reaches_every_node(string statement)
    {
        var (leader, away, _) = await regions.RolesAsync();
        using var probe = await LogInAsync(leader.Address);
        if (statement == "deploy_component") await leader.CallAsync(Deployment(readLeases: "false", replicated: true));
        else if (statement == "set_read_leases") await Kennel.CreateAsync(leader, _table, "id:Int", "\"consistency\": \"cluster\",");
        else await RunAsync(probe, $"CREATE TABLE {_table} (id int PRIMARY KEY)");
        await Wait.UntilAsync(() => regions.Voting.All(HasTable), "all nodes have the table");

        regions.Nodes.CutOff(away);
        try
        {
            Assert.Contains(away.Address, await TryOptInAsync());
            Assert.DoesNotContain(regions.Voting, IsLeased);
        }
        finally
        {
            regions.Nodes.MendAll();
        }

        await regions.Nodes.UntilInStepAsync();
        await regions.RolesAsync();
        Assert.Null(await TryOptInAsync());
        Assert.All(regions.Voting, node => Assert.True(IsLeased(node)));
        await leader.CallAsync(new { operation = "set_read_leases", enabled = false });

        Task<string?> TryOptInAsync() => statement switch
        {
            "ALTER TABLE" => ErrorOfAsync(probe, $"ALTER TABLE {_table} SET (read_leases = true)"),
            "ALTER DATABASE" => ErrorOfAsync(probe, "ALTER DATABASE data SET harper.read_leases = on"),
            "set_read_leases" => ErrorOfAsync(leader, new { operation = statement, table = _table, enabled = true, replicated = true }),
            _ => ErrorOfAsync(leader, Deployment(readLeases: "true", replicated: true)),
        };
    }

    [Fact]
    public async Task A_repeated_opt_in_should_check_every_node_again()
    {
        var (leader, away, _) = await regions.RolesAsync();
        using var probe = await LogInAsync(leader.Address);
        await RunAsync(probe, $"CREATE TABLE {_table} (id int PRIMARY KEY) WITH (read_leases = true)");
        var repeat = $"ALTER TABLE {_table} SET (read_leases = true)";
        Assert.Null(await ErrorOfAsync(probe, repeat));

        regions.Nodes.CutOff(away);
        var refusal = await ErrorOfAsync(probe, repeat);
        regions.Nodes.MendAll();
        await regions.Nodes.UntilInStepAsync();
        await regions.RolesAsync();

        Assert.Contains(away.Address, refusal);
    }

    [Fact]
    public async Task An_opt_in_should_name_the_nodes_that_keep_their_own_setting()
    {
        var (leader, follower, _) = await regions.RolesAsync();
        await leader.CallAsync(Deployment(readLeases: "false", replicated: true));
        for (var attempt = 0; attempt < 2; attempt++)
        {
            Assert.Contains(follower.Address, await ErrorOfAsync(leader, Deployment(readLeases: "true", replicated: false)));

            // A successful opt-in of another table says nothing about this one.
            await Kennel.CreateAsync(leader, _table + attempt, "id:Int", "\"consistency\": \"cluster\",");
            await regions.Nodes.UntilInStepAsync();
            await leader.CallAsync(new { operation = "set_read_leases", table = _table + attempt, enabled = true, replicated = true });
        }

        var repeat = new { operation = "set_read_leases", table = _table, enabled = true, replicated = false };
        Assert.Contains(follower.Address, await ErrorOfAsync(leader, repeat));
        Assert.Null(await ErrorOfAsync(leader, repeat with { replicated = true }));
        Assert.True(IsLeased(follower));
    }

    [Fact]
    public async Task A_later_deployment_should_warn_about_an_unreachable_node()
    {
        var (leader, away, _) = await regions.RolesAsync();
        await leader.CallAsync(Deployment(readLeases: "true", replicated: true));

        regions.Nodes.CutOff(away);
        var (status, body) = await leader.RunAsync(Deployment(readLeases: "true", replicated: false));
        regions.Nodes.MendAll();
        await regions.Nodes.UntilInStepAsync();
        await regions.RolesAsync();

        Assert.Equal(200, status);
        Assert.Contains(away.Address, body.GetProperty("warnings").GetRawText());
    }

    private static async Task<string?> ErrorOfAsync(PgProbe probe, string sql) =>
        (await probe.AskAsync(sql)).Contains("error", StringComparison.OrdinalIgnoreCase) ? probe.Complaint : null;

    private static async Task<string?> ErrorOfAsync(LocalNode node, object operation)
    {
        var (status, body) = await node.RunAsync(operation);
        return status == 200 ? null : body.GetRawText();
    }

    private bool HasTable(LocalNode node) => node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new TableName(_table)) is not null;

    private bool IsLeased(LocalNode node) => TablesOf(node).Leases.IsLeased(DatabaseName.Data, new TableName(_table));

    private object Deployment(string readLeases, bool replicated) => new Application
    {
        ["schema.graphql"] = $$"""type {{_table}} @table(consistency: "cluster", readLeases: {{readLeases}}) { id: ID @primaryKey }""",
        ["config.yaml"] = "graphqlSchema:\n  files: schema.graphql\n",
    }.Deployment(_table, replicated: replicated);
}
