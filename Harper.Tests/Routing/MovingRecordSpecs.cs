using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>A search of a spread table finds each record once, and in its order, although the values by which it goes change meanwhile.</summary>
[Slow]
public sealed class MovingRecordSpecs(MovingRecordSpecs.Nodes nodes) : IClassFixture<MovingRecordSpecs.Nodes>
{
    private const int Size = 600;

    private static readonly object Copies = new { copies = 2 };

    private readonly string _table = "t" + Guid.NewGuid().ToString("N");

    private RoutedCluster _cluster = nodes.Cluster;

    public static TheoryData<string, string> Searches => new(
        from kind in (string[])["keyed", "placed", "wished"]
        from query in (string[])["n=ge=-9999&sort(n)", "n=ge=-9999&sort(-n)", "sort(n)", "n=ge=-9999", "kind=a|kind=b|kind=c"]
        select (kind, query));

    public static TheoryData<string, string> SearchesOfTies => new(
        from kind in (string[])["keyed", "wished"]
        from query in (string[])["sort(-n,id)", "n=ge=0&sort(-n,id)", "n=ge=0&sort(n,-id)"]
        select (kind, query));

    [Theory]
    [MemberData(nameof(Searches))]
    public async Task Records_that_move_should_be_found_once_and_in_order(string kind, string query)
    {
        var (random, mayLack) = (new Random(query.Length), query == "sort(n)");
        await FillAsync(kind, id => new { id, n = mayLack && id % 5 == 0 ? (int?)null : id, kind = $"{(char)('a' + (id % 3))}", region = id % 7 });
        var found = await SearchAsync(query, every: 100, () => UpdateAsync(Enumerable.Range(0, Size).Where(_ => random.Next(4) == 0).Select(id => new
        {
            id,
            n = mayLack && random.Next(5) == 0 ? (int?)null : random.Next(-100, Size + 100),
            kind = $"{(char)('a' + random.Next(3))}",
            region = random.Next(7),
        })));

        Assert.Equal(Enumerable.Range(0, Size), found.Select(record => record.Id).Order());
        var order = found.ConvertAll(record => query.EndsWith("(-n)", StringComparison.Ordinal) ? -record.N : record.N);
        if (query.Contains("sort", StringComparison.Ordinal)) Assert.Equal(order.Order(), order);
    }

    /// <summary>Many records with one value come from a second scan, in the other direction.</summary>
    [Theory]
    [MemberData(nameof(SearchesOfTies))]
    public async Task Records_that_move_among_ties_should_be_found_once_and_in_order(string kind, string query)
    {
        var random = new Random(query.Length);
        await FillAsync(kind, id => new { id, n = id % 4, region = id % 7 });
        var found = await SearchAsync(query, every: 40, () =>
            UpdateAsync(Enumerable.Range(0, Size).Where(_ => random.Next(10) == 0).Select(id => new { id, n = random.Next(4) })));

        Assert.Equal(Enumerable.Range(0, Size), found.Select(record => record.Id).Order());
        var sign = query.Contains("-n", StringComparison.Ordinal) ? -1 : 1;
        Assert.Equal(found.OrderBy(record => sign * record.N).ThenBy(record => -sign * record.Id), found);
    }

    [Fact]
    public void A_record_that_has_moved_should_be_known_also_beyond_the_keys_that_are_kept()
    {
        var given = new GivenKeys();
        for (var id = 2; !given.IsFull; id++) given.Add(KeyCodec.FromNumber(id));
        IndexPlace passed = new(default, KeyCodec.FromNumber(0)), ahead = new(default, KeyCodec.FromNumber(1));
        given.NoteMoved(passed, isPassed: true);
        given.NoteMoved(ahead, isPassed: false);
        Assert.Equal((false, true, false), (given.Add(passed.Key), given.Add(ahead.Key), given.Add(ahead.Key)));
    }

    [Fact]
    public async Task A_search_should_be_refused_when_more_has_moved_than_the_replicas_keep()
    {
        await FillAsync("keyed", id => new { id, n = id, story = new string('x', 30_000) });
        var all = Enumerable.Range(0, Size).Select(id => new { id, n = -id }).ToList();
        var refusal = await Assert.ThrowsAsync<OperationError>(() => SearchAsync("n=ge=-9999", every: Size, () => UpdateAsync(all)));
        Assert.Equal(502, refusal.Status);
        Assert.Contains("may have missed records", refusal.Message, StringComparison.Ordinal);

        // Changes of other attributes move nothing.
        Assert.Equal(Size, (await SearchAsync("n=ge=-9999", every: Size, () => UpdateAsync(all.Select(each => new { each.id, m = 1 })))).Count);
    }

    [Fact]
    public async Task A_search_should_go_on_over_the_restart_of_a_replica_if_nothing_was_written()
    {
        await using var own = _cluster = await RoutedCluster.StartAsync(3, null);
        await FillAsync("keyed", id => new { id, n = id });
        var found = await SearchAsync("n=ge=-9999", every: Size, async () =>
        {
            await own.StartAgainAsync(own[2]);
            await own.UntilProvenAsync(_table);
        });
        Assert.Equal(Enumerable.Range(0, Size), found.Select(record => record.Id));
    }

    [Fact]
    public async Task A_search_should_not_go_on_without_a_replica_that_may_know_of_moves()
    {
        await using var own = _cluster = await RoutedCluster.StartAsync(3, null);
        await own.UntilStreamingAsync();
        await FillAsync("keyed", id => new { id, n = id });
        await UpdateAsync([new { id = Size - 1, n = -1 }]);

        // Until all are calm, each replica names all its records, and the search needs none of them alone.
        await Wait.UntilAsync(
            () => own.Nodes.Select(node => RoutedCluster.Routed(node, _table)).All(routed => RoutedReads.IsCalm(routed.Header(), routed.Layout)),
            "each record comes from one replica");
        var refusal = await Assert.ThrowsAsync<OperationError>(() => SearchAsync("n=ge=-9999", every: Size, () => own.StopAsync(own[2])));
        Assert.Contains("while a replica went away", refusal.Message, StringComparison.Ordinal);
    }

    [LongRunFact]
    public async Task A_count_of_several_rounds_should_have_each_record_once_while_records_move()
    {
        const int Large = 40_000;
        await _cluster.CreateAsync(_table, Copies);
        foreach (var ids in Enumerable.Range(0, Large).Chunk(5000))
            await _cluster[0].CallAsync(new { operation = "insert", table = _table, records = ids.Select(id => new { id, n = id }) });
        await UntilAllHaveAsync(_cluster[0]);
        var counting = CountAsync();
        for (var random = new Random(1); !counting.IsCompleted;)
        {
            var records = Enumerable.Range(0, 5).Select(_ => new { id = random.Next(Large), n = random.Next(Large) }).DistinctBy(each => each.id).ToList();
            await _cluster[1].CallAsync(new { operation = "update", table = _table, records });
        }

        await counting;

        async Task CountAsync()
        {
            for (var round = 0; round < 8; round++)
                Assert.Equal($$"""[{"c":{{Large}}}]""", await RoutedKennel.AnswerAsync(
                    _cluster[0], RoutedKennel.Statement("SELECT COUNT(*) AS c FROM TABLE WHERE n >= 0"), _table));
        }
    }

    private async Task FillAsync(string kind, Func<int, object> recordOf)
    {
        var records = Enumerable.Range(0, Size).Select(recordOf).ToList();
        if (kind == "wished") await _cluster[0].CallAsync(new { operation = "create_table", table = _table, primary_key = "id" });
        else await _cluster.CreateAsync(_table, kind == "keyed" ? Copies : new { by = "region", copies = 2 });
        await _cluster[0].CallAsync(new { operation = "insert", table = _table, records, replicateTo = kind == "wished" ? 1 : (int?)null });
        await UntilAllHaveAsync(_cluster[0]);
        if (kind != "wished") return;
        await Wait.UntilAsync(
            () => _cluster.Nodes.TrueForAll(node => node.Spread.All.Any(table => table.Name.Value == _table && table.Status.Released > Size / 5)),
            "the values have left the nodes that do not hold them");
    }

    private async Task UpdateAsync(IEnumerable<object> records)
    {
        await _cluster[1].CallAsync(new { operation = "update", table = _table, records = records.ToList() });
        await UntilAllHaveAsync(_cluster[1]);
    }

    private Task UntilAllHaveAsync(ClusterNode writer)
    {
        var version = Through(writer);
        return Wait.UntilAsync(() => _cluster.Nodes.TrueForAll(node => Through(node) >= version), "all have the write");

        double Through(ClusterNode node) => node.Databases.Find(DatabaseName.Data)?.Engine.Positions.Through.GetValueOrDefault(new NodeName(writer.Name)) ?? 0;
    }

    private Task<List<(int Id, double N)>> SearchAsync(string query, int every, Func<Task> meanwhile) =>
        InterruptedSearch.RunAsync(_cluster[0].Data, _table, query, every, meanwhile);

    public sealed class Nodes : IAsyncLifetime
    {
        internal RoutedCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Cluster = await RoutedCluster.StartAsync(3, null, options: given => given with { IsBrisk = true });
            await Cluster.UntilStreamingAsync();
        }

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
