using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.People;

/// <summary>Two people who have taken one name in clusters that knew nothing of each other.</summary>
[Collection(nameof(TeamCluster))]
[Slow]
public sealed class NamesakeSpecs(TeamCluster http)
{
    [Fact]
    public async Task Namesakes_of_clusters_that_meet_by_routes_should_be_shut_out_until_an_operator_decides()
    {
        var prefix = Loopback.TakePrefix();
        await using var one = new LocalNode($"{prefix}.2", ("AUTHENTICATION_SIGNUP_ROLE", "guest"));
        await using var other = new LocalNode($"{prefix}.3", ("AUTHENTICATION_SIGNUP_ROLE", "guest"));
        LocalNode[] nodes = [one, other];
        var anns = await Task.WhenAll(nodes.Select(async node =>
        {
            await node.StartAndWaitAsync();
            await node.CallAsync(new { operation = "add_role", role = "guest", permission = new { super_user = false } });
            return await SignUpAsync(node, "ann");
        }));
        var bob = await SignUpAsync(one, "bob");

        await Task.WhenAll(nodes.Select(node => node.StopAsync()));
        one.Start("--REPLICATION_ROUTES", $"[\"{other.Address}\"]");
        other.Start("--REPLICATION_ROUTES", $"[\"{one.Address}\"]");
        foreach (var node in nodes) await node.WaitUntilAnsweringAsync();

        foreach (var node in nodes)
        {
            foreach (var ann in anns) await UntilAsync(node, ann, 409);
            await UntilAsync(node, bob, 200);
            (await SignInAsync(node, TeamCluster.Password)).Expect(409, "Two people have signed up as @ann");
            var people = await node.CallAsync(new { operation = "list_people" });
            Assert.Equal([true, false], people.EnumerateArray().Select(person => person.GetProperty("contested").GetBoolean()));
        }

        await Wait.UntilAsync(async () => (await one.RunAsync(new { operation = "reset_consensus", confirm = true })).Status == 200, "one group is founded");
        var decision = new { operation = "set_person_password", name = "ann", password = "for one of them" };
        await Wait.UntilAsync(async () => (await one.RunAsync(decision)).Status == 200, "the cluster decides again");
        foreach (var node in nodes)
        {
            foreach (var ann in anns) await UntilAsync(node, ann, 401);
            (await SignInAsync(node, decision.password)).Expect(200);
        }
    }

    private async Task<string> SignUpAsync(LocalNode node, string name)
    {
        Reply reply = null!;
        var body = new { name, password = TeamCluster.Password };
        await Wait.UntilAsync(async () => (reply = await http.AskAsync(node, "sign-up", body)).Status != 503, "the node decides");
        return reply.Expect(200)["token"];
    }

    private Task<Reply> SignInAsync(LocalNode node, string password) => http.AskAsync(node, "sign-in", new { name = "ann", password });

    private Task UntilAsync(LocalNode node, string token, int status) => Wait.UntilAsync(
        async () => (await http.AskAsync(node, "find", new { name = "bob" }, token)).Status == status, $"{node.Address} answers {status}");
}
