using Harper.Core.Buckets;
using Harper.Tests.Model.Expected;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Buckets.TestBucket;

namespace Harper.Tests.Buckets;

/// <summary>What the large services do otherwise than a plain server of S3.</summary>
[Slow]
public sealed class ObjectServiceSpecs : BucketNodes
{
    [Fact]
    public async Task An_etag_that_is_no_md5_an_empty_object_and_a_404_for_a_delete_should_fail_nothing()
    {
        using var server = new RoleServer($"{Prefix}.99", Objects);
        using var bucket = server.Bucket.Open();
        await bucket.Objects.PutAsync("some", new byte[] { 1, 2, 3 }, default);
        await File.WriteAllBytesAsync(Path.Combine(Objects, "empty"), []);

        Assert.Equal(new byte[] { 1, 2, 3 }, await bucket.Objects.GetAsync("some", default));
        Assert.Empty((await bucket.Objects.GetAsync("empty", default))!);
        await bucket.Objects.DeleteAsync("some", default);
        await bucket.Objects.DeleteAsync("some", default);
        Assert.Null(await bucket.Objects.GetAsync("some", default));

        using var absent = new TestBucket(server.BucketUrl.Replace("//bucket", "//absent", StringComparison.Ordinal), RoleServer.LastingKey, "secret").Open();
        await RefusesAsync("Make the bucket first", absent.Objects.DeleteAsync("some", default));
        using var expired = new TestBucket(server.BucketUrl, "TEMPORARY", "secret").Open();
        await RefusesAsync("The temporary credentials have ended", expired.Objects.GetAsync("some", default));
    }

    [Fact]
    public async Task Naming_a_bucket_should_refuse_a_session_token_and_tell_of_versions()
    {
        using var server = new RoleServer($"{Prefix}.99", Objects);
        var node = await Node().StartAndWaitAsync();
        var (status, refusal) = await node.RunAsync(new
        {
            operation = "set_bucket",
            url = server.BucketUrl,
            passphrase = Passphrase,
            aws_access_key_id = RoleServer.LastingKey,
            aws_secret_access_key = "secret",
            aws_session_token = "token",
        });
        Assert.Matches("^400 .*takes no aws_session_token", $"{status} {refusal}");
        Assert.Equal("none", $"{(await StatusAsync(node)).Member("state")}");

        Assert.False((await node.CallAsync(server.Bucket.Naming)).TryGetProperty("note", out _));
        server.IsVersioned = true;
        Assert.Contains("expires noncurrent versions", $"{(await node.CallAsync(server.Bucket.Naming)).Member("note")}", StringComparison.Ordinal);
        await node.StopAsync();
    }

    [Fact]
    public async Task Archived_chains_should_stop_neither_their_node_nor_the_restore_of_another_cluster()
    {
        using var server = new RoleServer($"{Prefix}.99", Objects);
        var (bucket, former, node) = (server.Bucket, await WriterAsync(server), await WriterAsync(server));
        var (other, first) = (HeadOf(former).Chain, HeadOf(node).Chain);
        await StopAsync(former);
        await StopAsync(node);

        server.IsArchived = name => ObjectNames.ChainOf(name) == other || ObjectNames.ChainOf(name) == first;
        await RefusesAsync("is archived", bucket.RestoreAsync(node, checks: true));
        await node.StartAgainAsync();
        await UntilFollowingAsync(node);
        var next = HeadOf(node).Chain;
        Assert.NotEqual(first, next);
        var checkedHere = $"{(await JobAsync(node, new { operation = "check_bucket" })).Member("message")}";
        Assert.Matches($"restores up to .* earlier moments may be lost.*{first}/.* is archived.*{other}/ are unknown to this cluster", checkedHere);
        await StopAsync(node);

        // The archived cluster may be the one that is wanted, so none is chosen in silence.
        await RefusesAsync($"name yours with --cluster: {next}", bucket.RestoreAsync(Node()));
        Assert.Contains("1 tables, 1 records", await bucket.RestoreAsync(Node(), wish: wish => wish with { Cluster = next }), StringComparison.Ordinal);
    }

    [Fact]
    [StartsProcesses]
    public async Task A_profile_that_is_renewed_behind_a_link_should_be_read_again_and_one_of_sso_should_be_named()
    {
        using var server = new RoleServer($"{Prefix}.99", Objects);
        await using var node = server.WithProfile($"{Prefix}.50");
        await node.StartAgainAsync();
        await node.CallAsync(new TestBucket(server.BucketUrl).Naming);
        await UntilFollowingAsync(node);
        server.Renew();
        await CreateAsync(node, "dog");
        await WriteAsync(node, "INSERT INTO data.dog (id) VALUES (1)");
        await JobAsync(node, new { operation = "check_bucket" });

        server.WriteProfile("sso_start_url", server.Url, "sso_region", "us-east-1", "sso_account_id", "123456789012", "sso_role_name", "harper");
        var (_, refusal) = await node.RunAsync(new TestBucket(server.BucketUrl).Naming);
        Assert.Contains("A profile of aws sso login cannot be used", $"{refusal}", StringComparison.Ordinal);
    }

    private async Task<LocalNode> WriterAsync(RoleServer server)
    {
        var node = await Node([("STORAGE_BUCKET_URL", server.BucketUrl), .. server.Bucket.Secrets]).StartAndWaitAsync();
        await CreateAsync(node, "dog");
        await WriteAsync(node, "INSERT INTO data.dog (id) VALUES (1)");
        await UntilFollowingAsync(node);
        return node;
    }
}
