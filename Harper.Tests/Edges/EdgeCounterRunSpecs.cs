using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Edges;

/// <summary>A hot counter on an edge, and a concurrent write on another node that falls between its increments (rules 4, 51).</summary>
public sealed class EdgeCounterRunSpecs : IDisposable
{
    private static readonly NodeName Hub = new("hub"), Edge = new("edge"), Other = new("other");
    private static readonly ImmutableDictionary<TableName, RowCondition> Where = [new(TestDatabase.Dogs, new("store", ["1"]))];
    private static readonly RowFilter Filter = new(Edge, Where, Where);

    private readonly TestDatabase _hub = Open(Hub, Edge), _edge = Open(Edge, Hub);

    [Fact]
    public void A_hub_should_pin_the_run_of_an_edge_that_a_late_put_splits()
    {
        using var copier = Open(new NodeName("copier"), peer: null);
        var start = CreateRow(copier);
        AddOnEdge(times: 8);
        DeliverToHub();
        var copied = RowChanges.Of(TestDatabase.Dogs, Records.Put("k").Key, _hub.Row("k")!);
        copier.Commit(new CommitRequest.CopyChunk(copied, new(Hub, Guid.NewGuid(), [], 0, null, default, 0, 0, Merging: true)));
        var head = _hub.Engine.Positions.Head;

        // The put lies between the fifth and the sixth increment, and moves the row off the edge.
        _hub.Commit(TestDatabase.Remote(Other, start + 55, start, Records.Put("k", ("store", 2), ("n", 100))));
        foreach (var entry in _hub.Log(head)) copier.Commit(RequestOf(entry, Hub));

        Assert.Contains("n=103", _hub.Read("k"), StringComparison.Ordinal);
        Assert.Equal(_hub.Read("k"), copier.Read("k"));
    }

    [Fact]
    public void A_hub_should_reject_the_pin_of_an_increment_that_it_has_rejected()
    {
        var start = CreateRow();
        AddOnEdge(times: 5);
        DeliverToHub();
        _edge.Now += 10;
        _edge.Write(Records.Update("k", ("store", 2), ("n", Records.Add(1))));
        var delete = TestDatabase.Remote(Other, start + 55, start, Records.Remove("k"));
        _hub.Commit(delete);
        _edge.Commit(delete);
        Assert.True(CounterRuns.IsPin(_edge.Log()[^1].Changes[0].Change));

        DeliverToHub();

        Assert.Null(_hub.Read("k"));
    }

    public void Dispose()
    {
        _hub.Dispose();
        _edge.Dispose();
    }

    private static TestDatabase Open(NodeName self, NodeName? peer)
    {
        var settings = EngineSettings.Default with { PeersReadCounterRuns = () => true, HotIncrements = 2 };
        var database = new TestDatabase(settings: settings, self: self);
        if (peer is { } other) database.Commit(new CommitRequest.Positions([new PositionUpdate.FiltersRows(other, Filter)]));
        return database;
    }

    private static CommitRequest.Remote RequestOf(LoggedTransaction entry, NodeName via) =>
        new(new Transaction(entry.Stamp, null, [.. entry.Changes.Select(logged => logged.Change)]), entry.Previous, via, false, null);

    /// <returns>The version of the row.</returns>
    private double CreateRow(params TestDatabase[] others)
    {
        var version = _edge.Now += 10;
        foreach (var node in others.Append(_hub).Append(_edge))
            node.Commit(TestDatabase.Remote(Other, version, 0, Records.Put("k", ("store", 1), ("n", 0))));
        return version;
    }

    private void AddOnEdge(int times)
    {
        for (var i = 0; i < times; i++)
        {
            _edge.Now += 10;
            _edge.Write(Records.Update("k", ("n", Records.Add(1))));
        }
    }

    private void DeliverToHub()
    {
        var known = _hub.Engine.Positions.Through.GetValueOrDefault(Edge);
        foreach (var entry in _edge.Log().Where(entry => entry.Stamp.Origin == Edge && entry.Stamp.Version > known))
            _hub.Commit(RequestOf(entry, Edge) with { Rows = Filter });
    }
}
