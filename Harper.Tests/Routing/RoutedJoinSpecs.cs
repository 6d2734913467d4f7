using System.Text.Json;
using Harper.Core;
using Harper.Core.Residency;
using Harper.Tests.Sql;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>Generated joins and sub-selects give the same rows in the same order, whatever part of them the holders take.</summary>
[Collection(typeof(Alone))]
[Sampled]
public sealed class RoutedJoinSpecs : IDisposable
{
    private readonly Random _random = new(8);
    private readonly StatementDice _dice = new(8);
    private readonly SqlNode _whole = new();
    private readonly TransportFaults _faults = new();

    public void Dispose()
    {
        Thresholds.Trial = null;
        _whole.Dispose();
    }

    [Fact]
    public async Task Generated_statements_should_answer_as_on_whole_tables()
    {
        await using var cluster = await StartAsync(new { copies = 1 }, new { copies = 2 });
        await CompareAsync(cluster, LongRun.Scale(100, 2000), round =>
        {
            RoutedCluster.Routed(cluster[1], "b").IsBehind = round % 5 == 4;
            return round % 4 == 0 ? _dice.Totals() : _dice.Joins();
        });
    }

    [Fact]
    public async Task Tables_that_are_placed_alike_should_answer_so_too_also_while_records_move_and_with_a_node_away()
    {
        await using var cluster = await StartAsync(new { copies = 2, by = "x" }, new { copies = 2 });
        var joined = 0;
        _faults.Answered = (question, _) => Interlocked.Add(ref joined, question.Topic == HolderTopic.Joined ? 1 : 0);
        await CompareAsync(cluster, LongRun.Scale(100, 2000), _ => _dice.Totals());
        Assert.True(joined > 0, "no replica was asked to join");

        await cluster.AddAsync();
        await CompareAsync(cluster, LongRun.Scale(40, 400), round => round % 2 == 0 ? _dice.Totals() : _dice.Joins());
        await Task.WhenAll(cluster.UntilProvenAsync("a"), cluster.UntilProvenAsync("b"));
        await RoutedKennel.UntilCalmAsync(cluster);

        var away = cluster[1];
        await cluster.StopAsync(away);
        await Wait.UntilAsync(() => cluster[0].Spread.All.All(table => !table.Routed.IsPresent(new(away.Name))), "the node counts as away");
        await CompareAsync(cluster, LongRun.Scale(40, 400), round => round % 2 == 0 ? _dice.Totals() : _dice.Joins());
    }

    private static string Rows(string answer) => string.Join(';', JsonElement.Parse(answer).EnumerateArray()
        .Select(row => string.Join(',', row.EnumerateObject().Select(column => column.Value))));

    /// <summary>Every node has the table c.</summary>
    private async Task<RoutedCluster> StartAsync(object ofA, object ofB)
    {
        var cluster = await RoutedCluster.StartAsync(3, null, options: given => given.Name == "127.0.0.1" ? given with { Faults = _faults } : given);
        await cluster.CreateAsync("a", ofA);
        await cluster.CreateAsync("b", ofB);
        await cluster[0].CallAsync(new { operation = "create_table", table = "c", primary_key = "id" });
        foreach (var table in StatementDice.Tables)
        {
            var records = Enumerable.Range(0, 12).Select(id => new { id, x = Value(), y = Value() }).ToList();
            await cluster[0].CallAsync(new { operation = "insert", table, records });
            await _whole.FillAsync(table, JsonSerializer.Serialize(records));
        }

        await RoutedKennel.UntilCalmAsync(cluster);
        return cluster;

        int? Value() => _random.Next(5) == 0 ? null : _random.Next(5);
    }

    private async Task CompareAsync(RoutedCluster cluster, int rounds, Func<int, string> draw)
    {
        List<string> faults = [];
        for (var round = 0; round < SampledAttribute.Share(rounds) && faults.Count < 20; round++)
        {
            var statement = draw(round);
            Thresholds.Trial = new LargePlanSpecs.Drawn(null);
            var expected = (await _whole.CallAsync(statement)).Body!.ToJsonString();
            Thresholds.Trial = new LargePlanSpecs.Drawn(_random);
            var found = (await cluster[0].CallAsync(RoutedKennel.Statement(statement))).GetRawText();
            if (Rows(expected) != Rows(found)) faults.Add($"{statement}\n{Thresholds.Trial}\nwhole:  {Rows(expected)}\nrouted: {Rows(found)}");
        }

        Thresholds.Trial = null;
        Assert.True(faults.Count == 0, string.Join("\n\n", faults.OrderBy(fault => fault.Length).Take(4)));
    }
}
