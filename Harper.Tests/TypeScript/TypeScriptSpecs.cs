using Harper.Host.CommandLine;
using Harper.Host.Development;
using Harper.Tests.Components;
using Harper.Tests.Life;
using Harper.Tests.SignIn;
using Harper.Tests.Support;
using Harper.Tests.WebConsole;
using Xunit;

namespace Harper.Tests.TypeScript;

/// <summary>Runs the specs in Harper.Console/client/specs with npm, and with them the examples of typescript.md and offline.md in docs/guides.</summary>
public sealed class TypeScriptSpecs
{
    [Fact]
    [StartsProcesses]
    public async Task The_package_should_install_into_a_fresh_project_and_read_write_and_follow_at_any_node()
    {
        var prefix = Loopback.TakePrefix();
        await using LocalNode a = new($"{prefix}.2"), b = new($"{prefix}.3");
        await Task.WhenAll(a.StartAndWaitAsync(), b.StartAndWaitAsync());
        await b.CallAsync(new
        {
            operation = "add_node",
            url = $"ws://{a.Address}:9933",
            authorization = new { username = "admin", password = SecuredNode.Password },
        });

        Assert.Matches(@"pass [1-9]\d+\s", await ConsoleBrowserSpecs.RunAsync("client-test", ("PREFIX", prefix)));
    }

    [Fact]
    [StartsProcesses]
    public async Task Tabs_should_share_connections_and_renewals_and_a_sign_out_should_end_what_the_sign_in_began() =>
        Assert.Matches(@"pass [1-9]", await ConsoleBrowserSpecs.RunAsync("tabs-test", ("PREFIX", Loopback.TakePrefix())));

    /// <summary>It also asks with psql and mosquitto_sub. With a folder in SCREENSHOTS, the pages are saved there.</summary>
    [Fact]
    [StartsProcesses]
    public async Task A_team_should_share_tasks_in_a_new_application_on_three_nodes_and_a_third_person_should_get_nothing() =>
        Assert.Matches(@"pass [1-9]", await ConsoleBrowserSpecs.RunAsync("teams-test", ("PREFIX", Loopback.TakePrefix())));

    [Fact]
    [StartsProcesses]
    public async Task Three_browsers_should_write_offline_and_each_write_should_count_once_through_kills_cuts_and_lost_answers() =>
        Assert.Matches(@"pass [1-9]", await ConsoleBrowserSpecs.RunAsync("offline-test", ("PREFIX", Loopback.TakePrefix())));

    [Fact]
    [StartsProcesses]
    public async Task A_device_should_answer_as_the_node_does_and_lose_no_work_behind_nginx_on_a_slow_link() =>
        Assert.Matches(@"pass [1-9]", await ConsoleBrowserSpecs.RunAsync("field-test", ("PREFIX", Loopback.TakePrefix())));

    /// <summary>The balancer is haproxy. With a folder in SCREENSHOTS, the pages are saved there.</summary>
    [LongRunFact]
    [StartsProcesses]
    public async Task Two_people_should_see_their_own_orders_in_a_new_application_through_a_kill_and_a_new_key()
    {
        var prefix = Loopback.TakePrefix();
        await using var provider = await OidcProvider.StartAsync($"{prefix}.9");
        using var balancer = new Balancer($"{prefix}.1", [$"{prefix}.2", $"{prefix}.3", $"{prefix}.4"]);

        var said = await ConsoleBrowserSpecs.RunAsync("page-test", [("PREFIX", prefix), .. provider.Settings]);
        TestContext.Current.TestOutputHelper!.WriteLine(said);
        Assert.Matches(@"pass [1-9]", said);
    }

    [Theory]
    [InlineData("type Dog @table { id: ID @primaryKey }", "mark a type with @table @export")]
    [InlineData("type Dog @table @export {\n id ID }", "schema.graphql: line 2")]
    public void A_schema_that_gives_no_types_should_be_refused_with_its_reason(string schema, string reason)
    {
        using var folder = new TemporaryFolder();
        new Application { ["schema.graphql"] = schema }.WriteTo(folder.Path);

        Assert.Contains(reason, Assert.Throws<CommandFailure>(() => TypesCommand.TypesOf(folder.Path, TextWriter.Null)).Message);
    }
}
