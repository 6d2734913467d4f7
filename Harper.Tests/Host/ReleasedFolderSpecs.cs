using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Buckets;
using Harper.Core.Buckets;
using Harper.Core.Identity;
using Harper.Host.Buckets;
using Harper.Host.Configuration;
using Harper.Storage.Rocks;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>
/// What released builds stored opens, and gives the answers that it gave there. Each archive holds the root folder of such a node, questions to its operations
/// API or its REST port, and what it answered, with the status if that was a refusal. A question with a login is asked as that user.
/// </summary>
public sealed class ReleasedFolderSpecs
{
    private static readonly string[] Changing =
        ["__createdtime__", "__updatedtime__", "birthtime", "db_audit_size", "db_size", "last_updated_record", "mtime", "table_size"];

    /// <summary>A voter and a strict place are stored under the name of their node, so such a folder opens under that name.</summary>
    private static readonly Dictionary<string, string> Names = new() { ["355cc100.tar.gz"] = "127.0.0.41", ["c0d05b8a.tar.gz"] = "127.0.0.41" };

    private static string Folder => Path.Combine(Repository.Root, "Harper.Tests", "Storage", "Released");

    public static TheoryData<string> Archives() => [.. Directory.EnumerateFiles(Folder, "*.tar.gz").Select(path => Path.GetFileName(path))];

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task A_folder_of_a_released_build_should_give_the_same_answers(string archive)
    {
        await using var node = new ComponentNode(Names.GetValueOrDefault(archive) ?? $"{Loopback.TakePrefix()}.1");
        using var recorded = AnswersIn(await UnpackAsync(archive, node.Folder.Below("hdb")));
        await CompareAsync(await node.StartAsync(), recorded);

        // Once more from the files that this build has written.
        await CompareAsync(await node.StartAsync(), recorded);
    }

    [Fact]
    public async Task A_bucket_of_a_released_build_should_restore_whole_and_give_the_answers_of_its_folder()
    {
        await using var node = new ComponentNode(Names["c0d05b8a.tar.gz"]);
        using var recorded = AnswersIn(await UnpackAsync("c0d05b8a.tar.gz", node.Folder.Below("lost")));
        var url = $"file://{await UnpackAsync("c0d05b8a.bucket.tgz", node.Folder.Path)}/bucket";
        var environment = new Dictionary<string, string>
        {
            ["ROOTPATH"] = node.Folder.Below("hdb"),
            ["STORAGE_BUCKET_PASSPHRASE"] = "the passphrase of a released bucket",
        };
        using var stores = new RocksStoreFactory(RocksSettings.Default);
        using var said = new StringWriter();
        var restore = new BucketRestore(
            new HarperConfigLoader(environment, []).Load().Config!, new RebuildTools(stores, BucketModule.OpenReplica, (_, _, _) => { }), [url],
            new RestoreWish(new NodeName(node.Address), null), joins: false, said);

        await restore.CheckAsync(TestContext.Current.CancellationToken);
        Assert.Contains("all 16 objects are whole", said.ToString(), StringComparison.Ordinal);
        await restore.RunAsync(TestContext.Current.CancellationToken);
        await CompareAsync(await node.StartAsync(), recorded);
    }

    private static async Task<string> UnpackAsync(string archive, string into)
    {
        Directory.CreateDirectory(into);
        await using var packed = File.OpenRead(Path.Combine(Folder, archive));
        await using var unpacked = new GZipStream(packed, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(unpacked, into, overwriteFiles: true, TestContext.Current.CancellationToken);
        return into;
    }

    private static JsonDocument AnswersIn(string root) => JsonDocument.Parse(File.ReadAllBytes(Path.Combine(root, "answers.json")));

    private static async Task CompareAsync(ComponentNode node, JsonDocument recorded)
    {
        foreach (var question in recorded.RootElement.EnumerateArray())
        {
            var isRest = question.TryGetProperty("path", out var asked);
            if (!isRest) asked = question.GetProperty("operation");
            var login = question.TryGetProperty("login", out var user) ? TestNode.Basic($"{user[0]}", $"{user[1]}")
                : TestNode.Basic("admin", SecuredNode.Password);
            (string, string)[] headers = [("Authorization", $"{login}")];
            var text = await (isRest ? node.AskAsync(asked.GetString()!, user: null, headers: headers)
                : node.AskAsync("/", "POST", asked.GetRawText(), user: null, port: 9925, headers));
            var status = question.TryGetProperty("status", out var refused) ? refused.GetInt32() : 200;
            Assert.True(text.StartsWith($"{status} ", StringComparison.Ordinal), $"{asked}: {text}");
            using var body = JsonDocument.Parse(text[4..]);
            var (answer, given) = (Rows(question.GetProperty("answer")), Rows(body.RootElement));
            Assert.True(answer.SequenceEqual(given), $"{asked}: {answer.Count} rows became {given.Count}\n{Some(answer, given)}\n{Some(given, answer)}");
        }

        static string Some(List<string> rows, List<string> without) => string.Join('\n', rows.Except(without).Take(3));
    }

    /// <summary>The rows without times and sizes, in an order of their own: so they were recorded.</summary>
    private static List<string> Rows(JsonElement answer) =>
    [
        .. (answer.ValueKind == JsonValueKind.Array ? answer.EnumerateArray() : Enumerable.Repeat(answer, 1))
            .Select(row => Plain(row)?.ToJsonString() ?? "null").Order(StringComparer.Ordinal),
    ];

    private static JsonNode? Plain(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => new JsonObject(value.EnumerateObject().Where(member => !Changing.Contains(member.Name))
            .OrderBy(member => member.Name, StringComparer.Ordinal).Select(member => KeyValuePair.Create(member.Name, Plain(member.Value)))),
        JsonValueKind.Array => new JsonArray([.. value.EnumerateArray().Select(Plain).OrderBy(part => part?.ToJsonString(), StringComparer.Ordinal)]),
        _ => JsonNode.Parse(value.GetRawText()),
    };
}
