using Harper.Actors.Resources;
using Harper.Core.Identity;
using Harper.Tests.Cluster;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Live;

/// <summary>A subscriber ends with the records of the table when writes cross, and when it goes on at a node that lacks what it has seen.</summary>
public sealed class MovingSubscriberSpecs : ClusterSpecBase
{
    [Fact]
    public async Task A_record_that_a_patch_keeps_alive_over_a_delete_should_stay_with_the_subscriber()
    {
        var (a, b) = await StartCutPairAsync();
        await using var reader = new AppliedEvents();
        reader.Follow(Subscribe(b, null));
        await reader.UntilAsync("""[{"id":1,"name":"Rex"}]""");
        await a.CallAsync(new { operation = "delete", table = "dog", ids = new[] { 1 } });
        b.MoveClock(50);
        await PatchAsync(b, new { id = 1, age = 4 });
        await reader.UntilAsync("""[{"id":1,"name":"Rex","age":4}]""");

        Mend(a, b);
        await SameAsync();
        await reader.UntilAsync("""[{"id":1,"age":4}]""");
    }

    [Fact]
    public async Task A_subscriber_that_goes_on_at_a_node_which_lags_should_get_what_that_node_gets_later()
    {
        var (a, b) = await StartCutPairAsync();
        await using var reader = new AppliedEvents();
        await PatchAsync(a, new { id = 1, name = "Max" });
        await PatchAsync(b, new { id = 1, age = 4 });
        reader.Follow(Subscribe(a, null));
        await reader.UntilAsync("""[{"id":1,"name":"Max"}]""");
        await reader.LeaveAsync();

        reader.Follow(Subscribe(b, reader.Place));
        await Wait.UntilAsync(() => reader.Told.Length > 1, "the node that lags has told something");
        await reader.UntilAsync("""[{"id":1,"name":"Rex","age":4}]""");
        Mend(a, b);
        await SameAsync();
        await reader.UntilAsync("""[{"id":1,"name":"Max","age":4}]""");
    }

    [Fact]
    public async Task An_older_patch_that_arrives_right_after_the_first_records_should_be_told()
    {
        var (a, b) = await StartCutPairAsync();
        await using var reader = new AppliedEvents();
        await PatchAsync(a, new { id = 1, name = "Max" });
        b.MoveClock(50);
        await PatchAsync(b, new { id = 1, age = 4 });
        reader.Follow(Subscribe(b, null));
        await reader.UntilAsync("""[{"id":1,"name":"Rex","age":4}]""");

        Mend(a, b);
        await SameAsync();
        await reader.UntilAsync("""[{"id":1,"name":"Max","age":4}]""");
    }

    private static IAsyncEnumerable<ResourceEvent> Subscribe(ClusterNode node, string? after)
    {
        var table = node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new TableName("dog"))!;
        var session = node.Data.Open(OperationNode.Admin);
        var request = new ResourceRequest { Method = "GET", Target = new("", "select(id,name,age)"), Data = session, Body = GivenBody.Empty };
        return new TableResource(DatabaseName.Data, table).SubscribeAsync(request, after, default);
    }

    private static async Task PatchAsync(ClusterNode node, object record) =>
        await node.CallAsync(new { operation = "update", table = "dog", records = new[] { record } });

    private static void Mend(ClusterNode a, ClusterNode b)
    {
        a.Faulty!.Mend(b.Name);
        b.Faulty!.Mend(a.Name);
    }

    private async Task<(ClusterNode A, ClusterNode B)> StartCutPairAsync()
    {
        var a = await StartAsync(new ClusterNodeOptions("127.0.0.2") { Network = Network, Faults = new TransportFaults() });
        await a.InsertAsync("dog", 1, "Rex");
        var b = await StartAsync(new ClusterNodeOptions("127.0.0.3") { Network = Network, Faults = new TransportFaults() });
        await b.CallAsync(new { operation = "add_node", url = a.Url, authorization = Credentials });
        await Wait.UntilAsync(() => b.Has("dog", 1) && Nodes.TrueForAll(node => node.Connected.Length == 1), "both are connected");
        await b.InsertAsync("cat", 1, "Tom");
        await a.InsertAsync("cat", 2, "Kit");
        await Wait.UntilAsync(() => a.Has("cat", 1) && b.Has("cat", 2), "both stream");
        await Wait.UntilAsync(() => b.Databases.Find(DatabaseName.Data)!.Engine.Positions.Missing is null, "the new node is complete");
        await a.Faulty!.CutAsync(b.Name);
        await b.Faulty!.CutAsync(a.Name);
        return (a, b);
    }
}
