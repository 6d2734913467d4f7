using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Tests.Model.Expected;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Buckets.TestBucket;

namespace Harper.Tests.Buckets;

/// <summary>A generated key is not given again, whatever has become of its record, its table, its database or its node.</summary>
[Slow]
public sealed class UsedKeySpecs : BucketNodes
{
    private readonly HashSet<(string Table, long Key)> _given = [];

    [Fact]
    public void Used_keys_should_merge_in_any_order_and_stay_in_their_range()
    {
        const int First = 5 << 20, Last = (6 << 20) - 1;
        UsedKey[] keys = [new("data", "a", First + 7, 2), new("data", "a", First + 3, 1), new("data", "b", Last - 1, 1), new("data", "a", Last + 9, 3)];
        var all = UsedKeys.None.With(keys);

        Assert.Equal(all, UsedKeys.Parse(UsedKeys.None.With(keys[2..]).With(keys[1..2]).With(keys[..1]).ToText()));
        Assert.Equal(First + 7 + 4096, all.WithMargin().GreatestOf(DatabaseName.Data, new TableName("a"), First));
        Assert.Equal(Last, all.WithMargin().GreatestOf(DatabaseName.Data, new TableName("b"), First));
        Assert.Equal(UsedKeys.None, UsedKeys.Parse("[null"));
    }

    [Theory]
    [InlineData((1L << 31) - 1, false)]
    [InlineData(1L << 31, true)]
    public async Task A_table_that_is_made_anew_should_begin_again_only_when_half_of_its_keys_are_used(long used, bool beginsAgain)
    {
        var node = await Node().StartAndWaitAsync();
        await CreateAsync(node, "sale");
        var first = await GenerateAsync(node, "sale");
        var greatest = UsedKeys.RangeOf(first) + used;
        await WriteAsync(node, $"INSERT INTO data.sale (id) VALUES ({greatest})");

        await node.CallAsync(new { operation = "drop_table", table = "sale" });
        await CreateAsync(node, "sale");
        _given.Clear();

        Assert.Equal(beginsAgain ? first : greatest + 1, await GenerateAsync(node, "sale"));
    }

    [Fact]
    public async Task A_key_should_not_be_given_again_after_a_drop_or_a_restart()
    {
        var node = await Node().StartAndWaitAsync();
        await CreateAsync(node, "sale");
        var first = await GenerateAsync(node, "sale");
        await WriteAsync(node, "DELETE FROM data.sale");
        var database = node.Databases.Find(DatabaseName.Data)!;
        await database.CommitAsync(new CommitRequest.Settle(database.Engine.Positions.Head));
        await RestartAsync();
        await GenerateAsync(node, "sale");

        foreach (var drop in (object[])[new { operation = "drop_table", table = "sale" }, new { operation = "drop_database", database = "data" }])
        {
            foreach (var restarts in (bool[])[false, true])
            {
                await node.CallAsync(drop);
                if (restarts) await RestartAsync();
                await CreateAsync(node, "sale");
                await GenerateAsync(node, "sale");
            }
        }

        Assert.Equal(first + 6, await GenerateAsync(node, "sale"));

        async Task RestartAsync()
        {
            await node.StopAsync();
            await node.StartAgainAsync();
        }
    }

    [Fact]
    public async Task A_drop_should_free_a_full_disk_and_answer_once_its_keys_are_stored()
    {
        var node = await Node().StartAndWaitAsync();
        await CreateAsync(node, "sale");
        var first = await GenerateAsync(node, "sale");
        var system = (DatabaseHandle)node.Databases.Find(DatabaseName.System)!;
        system.Refusal.Failure = "the disk is full";

        var dropping = node.CallAsync(new { operation = "drop_database", database = "data" });
        await Wait.UntilAsync(() => node.Databases.Find(DatabaseName.Data) is null, "the database is gone");
        system.Refusal.Failure = null;
        await dropping;

        await CreateAsync(node, "sale");
        Assert.Equal(first + 1, await GenerateAsync(node, "sale"));
    }

    [Fact]
    public async Task No_kind_of_table_should_give_a_key_again_after_a_drop_nor_the_successor_of_a_node()
    {
        var (a, b) = (await Node().StartAndWaitAsync(), await Node().StartAndWaitAsync());
        await JoinAsync(b, a);
        var kinds = new Dictionary<string, (object? Residency, string Consistency)>
        {
            ["plain"] = (null, "eventual"),
            ["routed"] = (new { copies = 1 }, "eventual"),
            ["strict"] = (new { strict = true, nodes = new[] { a.Address } }, "eventual"),
            ["agreed"] = (null, "cluster"),
        };
        for (var life = 0; life < 2; life++)
        {
            foreach (var (table, (residency, consistency)) in kinds)
            {
                await a.CallAsync(new { operation = "create_table", table, primary_key = "id", residency, consistency });
                foreach (var node in new[] { a, b }) await GenerateAsync(node, table);
            }

            foreach (var table in kinds.Keys) await a.CallAsync(new { operation = "drop_table", table, replicated = true });
        }

        await b.StopAsync();
        var replace = new { operation = "replace_node", hostname = b.Address, force = true };
        await Wait.UntilAsync(async () => (await a.RunAsync(replace)).Status == 200, "the node is seen to be dead");
        var successor = await NodeAt(b.Address).StartAndWaitAsync();
        await JoinAsync(successor, a);
        await CreateAsync(a, "plain");
        await GenerateAsync(successor, "plain");
    }

    [Theory]
    [InlineData("drop_table")]
    [InlineData("drop_database")]
    public async Task The_drop_of_an_agreed_table_should_keep_a_key_that_only_its_rows_show(string operation)
    {
        var (a, b) = (await Node().StartAndWaitAsync(), await Node().StartAndWaitAsync());
        await JoinAsync(b, a);
        var create = new { operation = "create_table", table = "agreed", primary_key = "id", consistency = "cluster" };
        await a.CallAsync(create);

        // Stands for a key that was decided by a leader which is lost, or of an earlier version.
        var unmarked = await GenerateAsync(a, "agreed") + 10;
        await a.CallAsync(new { operation = "insert", table = "agreed", records = new[] { new { id = unmarked } } });
        await a.CallAsync(new { operation, database = "data", table = "agreed", replicated = true });
        await a.CallAsync(create);

        Assert.True(await GenerateAsync(a, "agreed") > unmarked);
    }

    [Fact]
    public async Task A_restored_cluster_should_give_no_key_of_the_former_one_also_not_of_a_later_table()
    {
        var (a, b) = (await Node().StartAndWaitAsync(), await Node().StartAndWaitAsync());
        await JoinAsync(b, a);
        await CreateAsync(a, "sale");
        await GenerateAsync(b, "sale");
        await a.CallAsync(Bucket.Naming);
        await UntilFollowingAsync(a, b);
        var until = await MomentAsync();
        await GenerateOnBothAsync();
        await StopAsync(a, b);

        (a, b) = (NodeAt(a.Address), NodeAt(b.Address));
        await Bucket.RestoreAsync(a, until);
        await a.StartAgainAsync();
        await JoinAsync(await b.StartAndWaitAsync(), a);
        await GenerateOnBothAsync();

        async Task GenerateOnBothAsync()
        {
            await CreateAsync(a, "later");
            foreach (var table in (string[])["sale", "later"])
                foreach (var node in new[] { a, b }) await GenerateAsync(node, table);
        }
    }

    [Fact]
    [StartsProcesses]
    public async Task A_node_that_is_set_back_to_an_archive_should_give_no_key_again()
    {
        var (node, file) = (await Node().StartAndWaitAsync(), Folder.Below("backup.tar"));
        await CreateAsync(node, "sale");
        await GenerateAsync(node, "sale");
        await RunAsync("backup");
        var last = await GenerateAsync(node, "sale");
        await node.StopAsync();
        await RunAsync("restore");
        await node.StartAgainAsync();

        Assert.Equal(last + 1, await GenerateAsync(node, "sale"));

        async Task RunAsync(string command)
        {
            var (code, said) = await Bucket.CommandAsync(node, command, file);
            Assert.True(code == 0, said);
        }
    }

    /// <summary>Waits until the node has the table, and reaches those who hold or decide its records.</summary>
    private async Task<long> GenerateAsync(TestNode node, string table)
    {
        var (insert, answer) = (new { operation = "insert", table, records = new[] { new { owner = "ann" } } }, (Status: 0, Body: Json.Null));
        await Wait.UntilAsync(async () => (answer = await node.RunAsync(insert)).Status == 200, $"{node.Address} takes a record", seen: () => $"{answer}");
        var key = answer.Body.Member("inserted_hashes")[0].GetInt64();
        Assert.True(_given.Add((table, key)), $"{node.Address} has given the key {key} of '{table}' again");
        return key;
    }
}
