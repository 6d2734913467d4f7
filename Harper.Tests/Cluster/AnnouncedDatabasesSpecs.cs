using Harper.Actors.Peers;
using Harper.Actors.Transport;
using Harper.Core.Identity;
using Harper.Core.Wire;
using Harper.Core.Wire.Control;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Cluster;

/// <summary>
/// Proves that a member which announces databases without end does no harm: a limited number is made here, and the node goes on. An operator can still make one
/// more.
/// </summary>
[Slow]
public sealed class AnnouncedDatabasesSpecs : ScriptedPeerSpecBase
{
    private const string Liar = "127.0.0.37", Node = "127.0.0.38";
    private const int Most = 20;

    [Fact]
    public async Task Databases_that_a_member_announces_should_be_made_up_to_a_bound()
    {
        // At once: the first is not there yet when the last is announced.
        const int announced = 10 * Most;
        Listen(Liar);
        var node = await StartAsync(new ClusterNodeOptions(Node) { Network = Network, Connections = Few }.With(Liar));
        await using var liar = await SystemAsync();
        for (var number = 0; number < announced; number++)
            await liar.SendAsync(new ControlFrame.DbSchema([new AnnouncedTable(new TableName("t"), false, [new AnnouncedAttribute("id", null, true)])], new DatabaseName($"made_up_{number:000}")));
        await Wait.UntilAsync(() => node.Databases.All.Count == Most, "as many as may be are made");

        // An operator who asks for one gets it, and rows are written as ever.
        await node.CallAsync(new { operation = "create_database", database = $"made_up_{announced - 1}" });
        await node.InsertAsync("dog", 1, "a");
        Assert.True(node.Has("dog", 1));
        Assert.Equal(1, node.Databases.All.Count(database => database.Name.Value.StartsWith("made_up_1", StringComparison.Ordinal)));
        Assert.InRange(node.Databases.All.Count, Most + 1, Most + 2);
    }

    [Fact]
    public async Task A_peer_that_has_yet_to_run_a_replicated_drop_should_not_bring_the_database_back()
    {
        Listen(Liar);
        var node = await StartAsync(new ClusterNodeOptions(Node) { Network = Network }.With(Liar));
        await using var peer = await SystemAsync();
        var drops = node.Databases.ReplicatedDrops!;
        var time = await DropAsync(node, "shop");

        await AnnounceAsync(peer, "shop", time - 1, "old");
        await AnnounceAsync(peer, "other", time - 1, "t");
        await Wait.UntilAsync(() => Tables(node, "other") == "t", "the later announcement is handled");
        Assert.Null(node.Databases.Find(new DatabaseName("shop")));

        await AnnounceAsync(peer, "shop", time, "new");
        await Wait.UntilAsync(() => Tables(node, "shop") == "new", "the peer has run the drop, and created the database again");

        drops.MaxDelay = TimeSpan.FromSeconds(2);
        var (ran, missed) = (await DropAsync(node, "ran"), await DropAsync(node, "missed"));
        await AnnounceAsync(peer, "ran", ran - 1, "old");
        await AnnounceAsync(peer, "ran", ran);
        await AnnounceAsync(peer, "missed", missed - 1, "old");
        await Wait.UntilAsync(() => Tables(node, "missed") == "old", "a peer that has missed the drop still has the database");
        Assert.Null(node.Databases.Find(new DatabaseName("ran")));
    }

    /// <summary>Creates a database, drops it, and returns the time of the drop.</summary>
    private static async Task<double> DropAsync(ClusterNode node, string database)
    {
        var (name, drops) = (new DatabaseName(database), node.Databases.ReplicatedDrops!);
        var (created, _) = await node.Databases.CreateAsync(name);
        var time = drops.NextTime(name, created.Now);
        await drops.RunAsync(name, time, () => node.Databases.DropAsync(name));
        return time;
    }

    private static async Task AnnounceAsync(ScriptedSource peer, string database, double dropsDoneUpTo, params string[] tables)
    {
        var announced = tables.Select(table => new AnnouncedTable(new TableName(table), false, [new AnnouncedAttribute("id", null, true)]));
        await peer.SendAsync(new ControlFrame.DbSchema([.. announced], new DatabaseName(database)) { DropsDoneUpTo = dropsDoneUpTo });
    }

    private static string Tables(ClusterNode node, string database) =>
        string.Join(' ', node.Databases.Find(new DatabaseName(database))?.Engine.Catalog.Tables.Keys ?? []);

    private static PeerConnections Few(ConnectionServices services)
    {
        var few = services with { Settings = services.Settings with { AnnouncedDatabases = Most } };
        return new PeerConnections(connection => ReceivingConnectionActor.Props(few, connection), connection => SendingConnectionActor.Props(few, connection));
    }

    /// <summary>The socket for <c>system</c> among those that are dialled.</summary>
    private async Task<ScriptedSource> SystemAsync()
    {
        while (true)
        {
            var source = new ScriptedSource(await DialledAsync());
            var name = await source.UntilAsync<ControlFrame.PeerName>(_ => true);
            if (!name.Database.IsSystem) continue;
            await source.SendAsync(new ControlFrame.PeerName(new NodeName(Liar), DatabaseName.System, []));
            await source.RequestAsync();
            return source;
        }
    }
}
