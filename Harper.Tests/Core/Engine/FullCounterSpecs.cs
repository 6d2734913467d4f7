using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Support.Records;

namespace Harper.Tests.Core.Engine;

/// <summary>Proves rule 4 for a counter that has added up early: a late change gives the record that it gives in time.</summary>
[Slow]
public sealed class FullCounterSpecs
{
    private const int Additions = Counter.MaxAdds + 60;
    private static readonly NodeName Busy = new("busy"), Late = new("late"), Third = new("third");

    /// <param name="late">The changes of a node that was cut off, all from among the first sixty additions.</param>
    /// <param name="third">The changes of another such node, which are newer and come first.</param>
    [Theory]
    [InlineData("set", "", false)]
    [SlowData("put", "", true)]
    [InlineData("add set add", "", true)]
    [SlowData("delete", "", false)]
    [SlowData("delete put add", "", false)]
    [SlowData("delete add set add", "", true)]
    [SlowData("set put", "set add", false)]
    [SlowData("add set", "delete", false)]
    [SlowData("delete add put", "add set", true)]
    [Sampled]
    public void A_late_change_should_give_what_it_gives_in_time(string late, string third, bool inOneGroup)
    {
        var busy = Stream(Busy, 1000, 1, [.. Enumerable.Range(0, Additions).Select(at => Patch("k", ("n", Add(at % 7)), ("m", Add(1))))]);
        List<CommitRequest.Remote> all = [.. busy, .. Stream(Third, 1040.5, 5, Named(third)), .. Stream(Late, 1005.5, 5, Named(late))];
        Assert.Equal(After([.. all.OrderBy(request => request.Transaction.Stamp)], inOneGroup: true), After(all, inOneGroup));
    }

    private static Change[] Named(string names) =>
    [
        .. names.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => name switch
        {
            "set" => Patch("k", ("n", 50_000)),
            "put" => Put("k", ("n", 70_000)),
            "add" => Patch("k", ("n", Add(1000))),
            _ => new Change(TestDatabase.Dogs, Put("k").Key, ChangeKind.Delete, Harper.Core.Values.EncodedRecord.Empty),
        }),
    ];

    private static IEnumerable<CommitRequest.Remote> Stream(NodeName origin, double first, double step, Change[] changes) =>
        changes.Select((change, at) => TestDatabase.Remote(origin, first + (at * step), at == 0 ? 0 : first + ((at - 1) * step), change));

    private static string[]? After(List<CommitRequest.Remote> requests, bool inOneGroup)
    {
        using var database = new TestDatabase();
        database.Receive(new NodeName("first"), 100, 0, Put("k", ("n", 5)));
        foreach (var group in requests.Chunk(inOneGroup ? requests.Count : Additions))
            Assert.All(database.Engine.Commit(group, database.Now).Results, result => Assert.IsType<CommitResult.Applied>(result));
        return database.Read("k")?.Split(' ').Order(StringComparer.Ordinal).ToArray();
    }
}
