using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>
/// What released builds stored opens, and gives the answers that it gave there. Each archive holds the root folder of such a node, questions to its operations
/// API or its REST port, and what it answered, with the status if that was a refusal.
/// </summary>
public sealed class ReleasedFolderSpecs
{
    private static readonly string[] Changing =
        ["__createdtime__", "__updatedtime__", "birthtime", "db_audit_size", "db_size", "last_updated_record", "mtime", "table_size"];

    /// <summary>A voter and a strict place are stored under the name of their node, so such a folder opens under that name.</summary>
    private static readonly Dictionary<string, string> Names = new() { ["355cc100.tar.gz"] = "127.0.0.41" };

    private static string Folder => Path.Combine(Repository.Root, "Harper.Tests", "Storage", "Released");

    public static TheoryData<string> Archives() => [.. Directory.EnumerateFiles(Folder, "*.tar.gz").Select(path => Path.GetFileName(path))];

    [Theory]
    [MemberData(nameof(Archives))]
    public async Task A_folder_of_a_released_build_should_give_the_same_answers(string archive)
    {
        await using var node = new ComponentNode(Names.GetValueOrDefault(archive) ?? $"{Loopback.TakePrefix()}.1");
        var root = Directory.CreateDirectory(node.Folder.Below("hdb")).FullName;
        await using (var packed = File.OpenRead(Path.Combine(Folder, archive)))
        await using (var unpacked = new GZipStream(packed, CompressionMode.Decompress))
            await TarFile.ExtractToDirectoryAsync(unpacked, root, overwriteFiles: true, TestContext.Current.CancellationToken);
        using var recorded = JsonDocument.Parse(await File.ReadAllBytesAsync(Path.Combine(root, "answers.json"), TestContext.Current.CancellationToken));
        await CompareAsync(await node.StartAsync(), recorded);

        // Once more from the files that this build has written.
        await CompareAsync(await node.StartAsync(), recorded);
    }

    private static async Task CompareAsync(ComponentNode node, JsonDocument recorded)
    {
        foreach (var question in recorded.RootElement.EnumerateArray())
        {
            var isRest = question.TryGetProperty("path", out var asked);
            if (!isRest) asked = question.GetProperty("operation");
            var text = await (isRest ? node.AskAsync(asked.GetString()!) : node.TryAsync(asked));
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
