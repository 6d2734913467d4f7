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
using Npgsql;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>
/// What released builds stored opens, and gives the answers that it gave there. Each archive holds the root folder of such a node, questions to its operations
/// API or its REST port, and what it answered, with the status if that was a refusal. A question with a login is asked as that user.
/// The answer to a PostgreSQL statement is what <c>psql -At</c> prints in UTC, or its SQLSTATE.
/// </summary>
[Slow]
public sealed class ReleasedFolderSpecs
{
    private static readonly string[] Changing =
        ["__createdtime__", "__updatedtime__", "birthtime", "db_audit_size", "db_size", "last_updated_record", "mtime", "table_size"];

    /// <summary>A voter and a strict place are stored under the name of their node, so such a folder opens under that name.</summary>
    private static readonly Dictionary<string, string> Names = new()
    {
        ["355cc100.tar.gz"] = "127.0.0.41", ["c0d05b8a.tar.gz"] = "127.0.0.41", ["c732892a.tar.gz"] = "127.0.0.41", ["55334727.tar.gz"] = "127.0.0.41",
    };

    /// <summary>The archives have no configuration file, so the settings that their answers depend on are given here.</summary>
    private static string[] FlagsOf(string archive) =>
        archive is "c732892a.tar.gz" or "55334727.tar.gz" ? ["--POSTGRES_PORT", "5432", "--AUTHENTICATION_SIGNUP_ROLE", "person"] : [];

    private static string Folder => Path.Combine(Repository.Root, "Harper.Tests", "Storage", "Released");

    public static TheoryData<string> Archives() => [.. Directory.EnumerateFiles(Folder, "*.tar.gz").Select(path => Path.GetFileName(path))];

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task A_folder_of_a_released_build_should_give_the_same_answers(string archive)
    {
        await using var node = new ComponentNode(Names.GetValueOrDefault(archive) ?? $"{Loopback.TakePrefix()}.1", FlagsOf(archive));
        using var recorded = AnswersIn(await UnpackAsync(archive, node.Folder.Below("hdb")));
        await CompareAsync(await node.StartAsync(), recorded);

        // Once more from the files that this build has written.
        await CompareAsync(await node.StartAsync(), recorded);
    }

    [Theory, InlineData("c0d05b8a", 16), InlineData("c732892a", 22), InlineData("55334727", 21)]
    public async Task A_bucket_of_a_released_build_should_restore_whole_and_give_the_answers_of_its_folder(string commit, int objects)
    {
        var archive = $"{commit}.tar.gz";
        await using var node = new ComponentNode(Names[archive], FlagsOf(archive));
        using var recorded = AnswersIn(await UnpackAsync(archive, node.Folder.Below("lost")));
        var url = $"file://{await UnpackAsync($"{commit}.bucket.tgz", node.Folder.Path)}/bucket";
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
        Assert.Contains($"all {objects} objects are whole", said.ToString(), StringComparison.Ordinal);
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
            if (question.TryGetProperty("postgres", out var statement))
            {
                var printed = await QueryAsync(node, $"{question.GetProperty("database")}", $"{statement}");
                Assert.Equal($"{statement}\n{question.GetProperty("answer")}", $"{statement}\n{printed}");
                continue;
            }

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

    private static async Task<string> QueryAsync(ComponentNode node, string database, string statement)
    {
        await using var connection = new NpgsqlConnection(
            $"Host={node.Address};Database={database};Username=admin;Password={SecuredNode.Password};Timezone=UTC;Pooling=false;Timeout={Wait.Seconds}");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(statement, connection) { AllResultTypesAreUnknown = true };
        try
        {
            await using var reader = await command.ExecuteReaderAsync();
            var lines = new List<string>();
            while (await reader.ReadAsync()) lines.Add(string.Join('|', Enumerable.Range(0, reader.FieldCount).Select(reader.GetValue)));
            return string.Join('\n', lines).Trim();
        }
        catch (PostgresException refused)
        {
            return $"ERROR:  {refused.SqlState}";
        }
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
