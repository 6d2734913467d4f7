using Harper.Actors.Buckets;
using Harper.Core.Buckets;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Tests.Components;
using Harper.Tests.Model.Expected;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Buckets.TestBucket;

namespace Harper.Tests.Buckets;

/// <summary>One node and its bucket (ADR 25).</summary>
[Slow]
public sealed class BucketNodeSpecs : BucketNodes
{
    private const string Dogs = "SELECT id, name FROM data.dog ORDER BY id";

    [Fact]
    public async Task A_database_that_begins_anew_while_its_base_is_written_should_get_a_new_base()
    {
        var node = await StartAsync();
        for (var round = 0; round < 30; round++)
        {
            await node.CallAsync(new { operation = "drop_database", database = "data" });
            await CreateAsync(node, "dog");
            await ReachAsync(node);
        }
        await WriteAsync(node, "INSERT INTO data.dog (id, name) VALUES (1, 'Last')");
        await UntilFollowingAsync(node);

        Assert.Distinct(HeadOf(node).Bases);
        await StopAsync(node);
        Assert.Equal("1:Last", await RestoredAsync(null, Dogs));
    }

    [Fact]
    public async Task A_restore_should_have_the_tables_users_and_applications_of_its_moment()
    {
        var node = await StartAsync();
        await node.CallAsync(new { operation = "add_user", username = "ann", password = "Abc1234!", role = "super_user", active = true });
        await node.CallAsync(new Application { ["schema.graphql"] = "type Cat @table { id: ID @primaryKey }" }.Deployment("cats", replicated: false));
        await WriteAsync(node, "UPDATE data.dog SET name = 'Max' WHERE id = 1");
        await JobAsync(node, new { operation = "check_bucket" });
        var version = node.Running.Bucket.Parts.Applications.Version;
        await Wait.UntilAsync(() => HeadOf(node).Bases.Exists(each => each.Run == version), "the bucket has the application");
        var updated = await MomentAsync();
        await node.CallAsync(new { operation = "drop_table", table = "dog" });
        var dropped = await MomentAsync();
        await CreateAsync(node, "dog");
        await WriteAsync(node, "INSERT INTO data.dog (id, name) VALUES (7, 'Thinned')");
        await JobAsync(node, new { operation = "delete_records_before", table = "dog", date = MomentPlan.Text(await MomentAsync()) });
        await WriteAsync(node, "INSERT INTO data.dog (id, name) VALUES (8, 'Last')");
        await StopAsync(node);

        Assert.Contains("does not exist", await RestoredAsync(dropped, Dogs), StringComparison.Ordinal);
        Assert.Equal("8:Last", await RestoredAsync(null, Dogs));
        await RefusesAsync("The last whole moment is", Bucket.RestoreAsync(Node(), Now));
        await RefusesAsync("empty ROOTPATH", Bucket.RestoreAsync(node));

        var restored = Node();
        await RefusesAsync("cut off", Bucket.RestoreAsync(restored, updated, progress: (what, _, _) => Assert.False(what.Contains("system"), "cut off")));
        await RefusesAsync("is not finished", restored.StartAgainAsync());
        var said = await Bucket.RestoreAsync(restored, updated, progress: (what, _, _) => Assert.DoesNotContain("data", what, StringComparison.Ordinal));
        Assert.StartsWith("Going on", said, StringComparison.Ordinal);
        await restored.StartAgainAsync();
        Assert.Equal("1:Max 2:Bello", await SqlAsync(restored, Dogs));
        Assert.Contains("cats", (await restored.RunAsync(new { operation = "component_status" }, "ann")).Body.GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_cut_or_changed_object_should_be_named_and_none_should_be_readable()
    {
        var node = await StartAsync();
        for (var id = 3; id < 6; id++)
        {
            await WriteAsync(node, $"INSERT INTO data.dog (id, name) VALUES ({id}, 'Confidential')");
            await UntilFollowingAsync(node);
        }

        Assert.DoesNotContain(
            Passphrase, $"{await node.CallAsync(new { operation = "get_configuration" })}{await StatusAsync(node)}", StringComparison.Ordinal);
        await StopAsync(node);
        var files = Directory.GetFiles(Objects, "*", SearchOption.AllDirectories).Order().ToList();
        Assert.All(files, file => Assert.Equal(-1, File.ReadAllBytes(file).AsSpan().IndexOf("Confidential"u8)));
        Assert.Contains("Database 'data': 1 tables, 5 records", await Bucket.RestoreAsync(node, checks: true), StringComparison.Ordinal);

        var segments = files.FindAll(file => file.Contains("/log/", StringComparison.Ordinal));
        foreach (var file in new[] { segments[^3], files.FindLast(file => file.Contains("/data/", StringComparison.Ordinal))! })
        {
            var whole = await File.ReadAllBytesAsync(file);
            foreach (var damaged in new[] { null, whole[..^1], [.. whole[..^1], (byte)~whole[^1]], await File.ReadAllBytesAsync(segments[0]) })
            {
                File.Delete(file);
                if (damaged is not null) await File.WriteAllBytesAsync(file, damaged);
                await RefusesAsync(Path.GetRelativePath(Objects, file), Bucket.RestoreAsync(node, checks: true));
                await RefusesAsync(Path.GetRelativePath(Objects, file), Bucket.RestoreAsync(Node()));
            }

            await File.WriteAllBytesAsync(file, whole);
        }

        await RefusesAsync("the oldest base is of", Bucket.RestoreAsync(Node(), Now - 3_600_000));
        await File.AppendAllTextAsync(segments[^1], "more");
        await RefusesAsync("do not need it", Bucket.RestoreAsync(Node(), wish: wish => wish with { AcceptsLoss = true }));
        using var other = new SealedBucket(new FolderBucket(Objects), "another passphrase");
        await RefusesAsync("the passphrase does not open", StoredCluster.FindAsync([other], new RestoreWish(default, null), default));
    }

    [Fact]
    [RaisesAlarm("The bucket ... s behind")]
    public async Task A_bucket_that_is_gone_should_stop_no_write_and_get_a_base_after_a_gap()
    {
        var node = await StartAsync();
        var chain = $"{(await StatusAsync(node)).Member("chain")}";
        await ReachAsync(node);
        Directory.Move(Objects, Objects + "-gone");
        await WriteAsync(node, "INSERT INTO data.dog (id, name) VALUES (3, 'Waits')");
        await Wait.UntilAsync(async () => $"{(await node.CallAsync(new { operation = "cluster_status" })).Member("alarms")}".Contains("s behind"), "an alarm");
        Assert.True((await StatusAsync(node)).Member("lag_ms").GetDouble() > 0);
        await WriteAsync(node, "DELETE FROM data.dog WHERE id = 1");
        var inGap = await MomentAsync();
        await node.Databases.Find(DatabaseName.Data)!.CommitAsync(new CommitRequest.TrimLog(Now));
        await node.StopAsync();
        Directory.Move(Objects + "-gone", Objects);
        await node.StartAgainAsync();
        await Wait.UntilAsync(async () => (await StatusAsync(node)).TryGetProperty("since", out var since) && since.GetDouble() > inGap, "a new base");

        Assert.Equal(chain, $"{(await StatusAsync(node)).Member("chain")}");
        Assert.Equal("2:Bello 3:Waits", await RestoredAsync(null, Dogs));
        await RefusesAsync("its next base is of", Bucket.RestoreAsync(Node(), inGap));
        Assert.Contains("It lacks 'data'", await Bucket.RestoreAsync(node, checks: true), StringComparison.Ordinal);
        await UntilFollowingAsync(node);
        var written = (await StatusAsync(node)).Member("objects_written").GetInt32();
        await Wait.PassAsync(TimeSpan.FromSeconds(1));
        Assert.InRange((await StatusAsync(node)).Member("objects_written").GetInt32(), written, written + 1);
    }

    [Fact]
    public async Task Old_objects_should_go_and_an_emptied_bucket_should_be_filled_again()
    {
        var node = await StartAsync(("STORAGE_BUCKET_RETENTION", "1s"));
        var (old, chain) = (await MomentAsync(), $"{(await StatusAsync(node)).Member("chain")}");
        await WriteAsync(node, "DELETE FROM data.dog WHERE id = 1");
        await UntilFollowingAsync(node);
        var segments = Directory.GetFiles(Path.Combine(Objects, chain, "log"));
        await Wait.UntilAsync(() => !segments.Any(File.Exists), "the old segments are removed");
        await StopAsync(node);
        await Bucket.RestoreAsync(node, checks: true);
        await RefusesAsync("cannot be restored", Bucket.RestoreAsync(Node(), old));

        await node.StartAgainAsync();
        await UntilFollowingAsync(node);
        Directory.Move(Path.Combine(Objects, chain), Folder.Below("taken"));

        // With so short a retention new bases may replace the lost ones unnoticed, but the entry of the chain is always missed.
        File.Delete(Path.Combine(Objects, ObjectNames.Chains + chain));
        await Wait.UntilAsync(async () => $"{(await StatusAsync(node)).Member("chain")}" != chain, "a new chain");
        await UntilFollowingAsync(node);
        await StopAsync(node);
        Assert.Equal("2:Bello", await RestoredAsync(null, Dogs));
    }

    [Fact]
    public async Task A_broken_chain_should_spoil_no_moment_of_the_next_one()
    {
        var node = await StartAsync();
        var old = await MomentAsync();
        await ReachAsync(node);
        var head = HeadOf(node);
        await node.StopAsync();
        var (entry, segments) = (Path.Combine(Objects, ObjectNames.Chains + head.Chain), Directory.GetFiles(Path.Combine(Objects, head.Chain, "log")).Order());
        File.Move(entry, Folder.Below("entry"));
        foreach (var segment in segments.SkipLast(1)) File.Delete(segment);
        await node.StartAgainAsync();
        await WriteAsync(node, "DELETE FROM data.dog WHERE id = 1");
        await UntilFollowingAsync(node);
        await StopAsync(node);

        Assert.Equal("2:Bello", await RestoredAsync(null, Dogs));
        await RefusesAsync($"{head.Chain}/log/", Bucket.RestoreAsync(Node(), old, wish => wish with { AcceptsLoss = true }));
        Assert.Matches($"restores up to .* earlier moments may be lost.*{head.Chain}/log/", await Bucket.RestoreAsync(node, checks: true));

        File.Move(Folder.Below("entry"), entry);
        await File.AppendAllTextAsync(segments.Last(), "more");
        Assert.Matches($"restores up to .* earlier moments may be lost.*{head.Chain}/log/", await Bucket.RestoreAsync(node, checks: true));
    }

    [Fact]
    public async Task The_upkeep_should_miss_each_object_of_a_kept_moment_also_behind_a_newer_base()
    {
        var chain = ObjectNames.NewChain("one", Guid.NewGuid());
        var head = new ChainHead(chain, "one", 0) { First = 2, Number = 5, Bases = [BaseAt(2), BaseAt(4)] };
        using var bucket = Bucket.Open();
        var blobs = BaseAt(3).Bundle;
        string[] names = [.. StoredChain.Names(chain, 2, 5), .. head.Bases.Select(each => each.Bundle).Append(blobs).SelectMany(ObjectNames.Parts)];
        foreach (var name in names.Append(ObjectNames.Chains + chain)) await bucket.PutAsync(name, new byte[1], default);
        var upkeep = new ChainUpkeep(bucket, head, [blobs], new ChainRetention(1000));

        Assert.Null((await upkeep.RunAsync(default)).Missing);
        foreach (var name in names)
        {
            await bucket.Objects.DeleteAsync(name, default);
            Assert.Equal(name, (await upkeep.RunAsync(default)).Missing);
            await bucket.PutAsync(name, new byte[1], default);
        }

        ChainBase BaseAt(long segment) => new("data", default, segment, segment, 0, new Bundle(ObjectNames.NewBundle(chain, segment, Guid.NewGuid()), 1, 1));
    }

    [Fact]
    public async Task An_undo_should_show_and_then_write_only_what_it_was_asked_for()
    {
        var node = await StartAsync();
        var (created, until) = (await SqlAsync(node, "SELECT __createdtime__ FROM data.dog WHERE id = 1"), await MomentAsync());
        await WriteAsync(node, "DELETE FROM data.dog WHERE id = 1");
        await WriteAsync(node, "UPDATE data.dog SET name = 'Wrong' WHERE id = 2");
        await WriteAsync(node, "INSERT INTO data.dog (id, name) VALUES (3, 'New')");
        const string operation = "undo_table", table = "dog";

        var preview = (await JobAsync(node, new { operation, table, until, preview = true })).Member("result");
        Assert.Equal("""{"restored":1,"reverted":1,"deleted":0,"kept":1,"unchanged":0}""", $"{preview.Member("counts")}");
        Assert.Equal(3, preview.Member("examples").GetArrayLength());
        Assert.Equal(400, (await node.RunAsync(new { operation, table, until, previev = true })).Status);
        await JobAsync(node, new { operation, table, until, into = "past" });
        Assert.Equal(409, (await node.RunAsync(new { operation, table, until, into = "past" })).Status);
        Assert.Equal(("1:Rex 2:Bello", "2:Wrong 3:New"), (await SqlAsync(node, Dogs.Replace("dog", "past")), await SqlAsync(node, Dogs)));

        await JobAsync(node, new { operation, table, until, conditions = new[] { new { attribute = "name", comparator = "equals", value = "Wrong" } } });
        Assert.Equal("2:Bello 3:New", await SqlAsync(node, Dogs));
        await JobAsync(node, new { operation, table, until, delete_newer = true });
        Assert.Equal(("1:Rex 2:Bello", created), (await SqlAsync(node, Dogs), await SqlAsync(node, "SELECT __createdtime__ FROM data.dog WHERE id = 1")));

        await node.CallAsync(new { operation = "drop_database", database = "data" });
        await JobAsync(node, new { operation, table, until });
        Assert.Equal("1:Rex 2:Bello", await SqlAsync(node, Dogs));
    }

    [Fact]
    [StartsProcesses]
    public async Task The_commands_should_undo_and_restore_from_a_server_of_S3()
    {
        await using var server = new ObjectServer($"{Prefix}.99");
        await server.StartAsync();
        var url = $"s3://{ObjectServer.Bucket}/shop?endpoint=http://{Prefix}.99:4568";
        var (bucket, node, restored) = (new TestBucket(url, "S3RVER", "S3RVER"), await Node(("LOGGING_LEVEL", "debug")).StartAndWaitAsync(), Node());
        foreach (var wrong in new TestBucket[] { new(url, "NOBODY", "S3RVER"), new("file://" + Folder.Below("absent")), new("ftp://name") })
            Assert.Equal(400, (await node.RunAsync(wrong.Naming)).Status);
        Assert.Equal("none", $"{(await StatusAsync(node)).Member("state")}");
        await node.CallAsync(bucket.Naming);
        await FillAsync(node);
        var until = MomentPlan.Text(await MomentAsync());
        await WriteAsync(node, "DELETE FROM data.dog");

        Assert.Contains("2 records restored", (await bucket.CommandAsync(node, "undo", "dog", "--until", until)).Said, StringComparison.Ordinal);
        Assert.Equal("", await SqlAsync(node, Dogs));
        var (code, said) = await bucket.CommandAsync(restored, "restore", "--from", url, "--until", until);
        Assert.True(code == 0, said);
        Assert.Equal("1:Rex 2:Bello", await SqlAsync(await restored.StartAndWaitAsync(), Dogs));
        Assert.DoesNotMatch($"{Passphrase}|S3RVER", node.Output);
    }

    [LongRunFact]
    [StartsProcesses]
    public async Task The_role_of_a_container_should_write_and_be_renewed_and_a_web_identity_should_restore()
    {
        using var server = new RoleServer($"{Prefix}.99", Objects);
        await using var node = server.InContainer($"{Prefix}.50");
        await node.StartAgainAsync();
        await node.CallAsync(new TestBucket(server.BucketUrl).Naming);
        await FillAsync(node);
        server.Renew();
        await WriteAsync(node, "DELETE FROM data.dog WHERE id = 1");
        await UntilFollowingAsync(node);

        var restored = Node();
        await using var command = server.WithWebIdentity(restored);
        command.Start("restore", "--from", server.BucketUrl);
        Assert.True(await command.EndAsync(seconds: 300) == 0, command.Output);
        Assert.Equal("2:Bello", await SqlAsync(await restored.StartAndWaitAsync(), Dogs));
        Assert.DoesNotContain(RoleServer.Secret, $"{node.Output}{command.Output}{await StatusAsync(node)}", StringComparison.Ordinal);
    }

    [LongRunFact]
    [StartsProcesses]
    public async Task A_real_server_should_give_up_old_objects_and_still_restore()
    {
        await using var server = new RealObjectServer($"{Prefix}.99");
        await using var links = new CuttableLinks();
        await server.StartSeaweedAsync();
        links.Open($"{Prefix}.99");
        var node = await Node(("STORAGE_BUCKET_RETENTION", "4s")).StartAndWaitAsync();
        await node.CallAsync(server.Bucket.Naming);
        await FillAsync(node);
        using var opened = server.Bucket.Open();
        var first = ObjectNames.Segment($"{(await StatusAsync(node)).Member("chain")}", 1);
        await Wait.UntilAsync(async () => await opened.Objects.GetAsync(first, default) is null, "the first segment is removed");
        await StopAsync(node);
        Assert.Contains("1 tables, 2 records", await server.Bucket.RestoreAsync(node, checks: true), StringComparison.Ordinal);
    }

    private static async Task FillAsync(TestNode node)
    {
        await CreateAsync(node, "dog");
        await WriteAsync(node, "INSERT INTO data.dog (id, name) VALUES (1, 'Rex'), (2, 'Bello')");
        await UntilFollowingAsync(node);
    }

    private async Task<LocalNode> StartAsync(params (string, string)[] keys)
    {
        var node = await Node([("STORAGE_BUCKET_URL", Bucket.Url), .. Bucket.Secrets, .. keys]).StartAndWaitAsync();
        await FillAsync(node);
        return node;
    }
}
