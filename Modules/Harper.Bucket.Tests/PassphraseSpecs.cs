using System.Security.Cryptography;
using System.Text;
using Harper.Actors.Buckets;
using Harper.Core.Buckets;
using Harper.Host.Buckets;
using Harper.Tests.Model.Expected;
using Harper.Tests.Releases;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.Buckets.TestBucket;

namespace Harper.Tests.Buckets;

/// <summary>How the passphrase of a bucket becomes a key, and what a node keeps of it.</summary>
public sealed class PassphraseSpecs : BucketNodes
{
    private const string Composed = "caf\u00e9 cr\u00e8me, merci", Decomposed = "cafe\u0301 cre\u0300me, merci", Mixed = "caf\u00e9 cre\u0300me, merci";
    private const string Name = "one-0123456789ab/log/000000000001";

    private static readonly byte[] Content = [1, 2, 3];

    [Theory]
    [InlineData(Composed)]
    [InlineData(Decomposed)]
    [InlineData(Mixed)]
    public void A_new_chain_should_be_sealed_with_the_normal_form(string typed)
    {
        using var bucket = Open(typed);
        using var exact = Exact(Composed);
        Assert.Equal(Content, exact.Open(Name, [.. bucket.Close(Name, Content)]));
    }

    [Theory]
    [InlineData(Decomposed, Decomposed)]
    [InlineData(Decomposed, Composed)]
    [InlineData(Mixed, Mixed)]
    public void A_chain_that_was_sealed_with_another_form_should_open_and_go_on_with_that_form(string sealedWith, string typed)
    {
        using var released = Exact(sealedWith);
        using var bucket = Open(typed);
        using var wrong = Open("cafe creme, merci");
        byte[] first = [.. released.Close(Name, Content)];

        Assert.Equal(Content, bucket.Open(Name, first));
        Assert.Equal(Content, released.Open(Name, [.. bucket.Close(Name, Content)]));
        Assert.Throws<InvalidDataException>(() => wrong.Open(Name, first));
    }

    [Fact]
    public void The_id_of_a_chain_should_have_128_bits_of_salt_and_a_length_that_every_version_takes()
    {
        var (node, salt) = (new string('n', 200), Guid.Parse("01234567-89ab-cdef-0123-456789abcdef"));
        var id = ObjectNames.NewChain(node, salt);
        Assert.Equal($"{node[..46]}-0123456789abcdef0123456789abcdef", id);
        Assert.True(ObjectNames.IsChain(id));
        Assert.True(ObjectNames.IsChainOf($"{node[..60]}-0123456789ab", node));
        Assert.False(ObjectNames.IsChainOf(id, "n"));
    }

    [Fact]
    public void The_fast_hash_of_a_release_should_be_replaced_by_a_slow_one_and_keep_its_time()
    {
        var (since, file) = (new ConfiguredSince(Folder.Path), Folder.Below("configured"));
        var naming = new BucketNaming("file:///b", Passphrase, null, null, 0);
        var keys = $$"""{"Url":"file:///b","Passphrase":"{{Passphrase}}","AccessKeyId":null,"SecretAccessKey":null,"Changed":0,"IsFromPeer":false,""";
        File.WriteAllText(file, $"{Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(keys + "\"IsInPlace\":false}")))} 5.5");

        Assert.Equal(5.5, since.TimeOf(naming, now: 7));
        Assert.StartsWith("pbkdf2-sha512$", File.ReadAllText(file), StringComparison.Ordinal);
        Assert.Equal(5.5, since.TimeOf(naming, now: 8));
        Assert.Equal(9, since.TimeOf(naming with { Passphrase = Composed }, now: 9));
        since.Forget();
        Assert.False(File.Exists(file));
    }

    [LongRunFact]
    [StartsProcesses]
    public async Task A_cluster_of_a_release_should_write_and_restore_while_it_is_upgraded()
    {
        var release = await ReleasedNode.BuildAsync("c0d05b8a");
        await using var one = new HostProcess($"{Prefix}.50", ("STORAGE_BUCKET_INTERVAL", "100")) { Program = release };
        await using var two = new HostProcess($"{Prefix}.51", ("STORAGE_BUCKET_INTERVAL", "100")) { Program = release };
        await JoinAsync(await one.StartAndWaitAsync(), await two.StartAndWaitAsync());
        await CreateAsync(one, "dog");
        await UntilAsync(two, "SELECT COUNT(*) FROM data.dog", "0");
        await one.CallAsync(new { operation = "set_bucket", url = Bucket.Url, passphrase = Decomposed });
        await CheckAsync(records: 1);

        await UpgradeAsync(one);
        await CheckAsync(records: 2);

        // The release must also take the longer id of a new chain.
        await one.CallAsync(new { operation = "set_bucket", url = "file://" + Directory.CreateDirectory(Folder.Below("next")), passphrase = Passphrase });
        await CheckAsync(records: 3);
        await UpgradeAsync(two);
        await CheckAsync(records: 4);

        async Task CheckAsync(int records)
        {
            await WriteAsync(one, $"INSERT INTO data.dog (id) VALUES ({records})");
            await UntilAsync(two, "SELECT COUNT(*) FROM data.dog", $"{records}");
            await UntilFollowingAsync(one, two);
            foreach (var node in new[] { one, two })
            {
                var said = $"{(await JobAsync(node, new { operation = "check_bucket" })).Member("message")}";
                Assert.Matches($"objects are whole.*1 tables, {records} records", said);
                Assert.DoesNotContain("left out", said, StringComparison.Ordinal);
            }
        }

        static async Task UpgradeAsync(HostProcess node)
        {
            await node.StopAsync();
            node.Program = null;
            await node.StartAgainAsync();
        }
    }

    private SealedBucket Open(string passphrase) => BucketModule.Open(new BucketNaming(Bucket.Url, passphrase, null, null, 0));

    /// <summary>Knows only this form, as version 0.2 does.</summary>
    private SealedBucket Exact(string passphrase) => new(new FolderBucket(Objects), passphrase);
}
