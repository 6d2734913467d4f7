using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>What released builds stored opens, and gives the answers that it gave there. Each archive holds the databases of such a node, questions, and what it answered.</summary>
public sealed class ReleasedFolderSpecs : IAsyncDisposable
{
    private static readonly string[] Changing = ["__createdtime__", "__updatedtime__", "db_audit_size", "db_size", "last_updated_record", "table_size"];

    private readonly HostProcess _node = new("127.0.56.1");

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task A_folder_of_a_released_build_should_give_the_same_answers()
    {
        Directory.CreateDirectory(_node.Root);
        foreach (var archive in Directory.EnumerateFiles(Path.Combine(Repository.Root, "Harper.Tests", "Storage", "Released"), "*.tar.gz"))
        {
            await using (var packed = File.OpenRead(archive))
            await using (var unpacked = new GZipStream(packed, CompressionMode.Decompress))
                await TarFile.ExtractToDirectoryAsync(unpacked, _node.Root, overwriteFiles: true, TestContext.Current.CancellationToken);
            using var recorded = JsonDocument.Parse(await File.ReadAllBytesAsync(Path.Combine(_node.Root, "answers.json"), TestContext.Current.CancellationToken));
            await _node.StartAndWaitAsync();
            await CompareAsync(recorded, archive);

            // Once more from the files that this build has written.
            await _node.StopAsync();
            await _node.StartAgainAsync();
            await CompareAsync(recorded, archive);
        }
    }

    private async Task CompareAsync(JsonDocument recorded, string archive)
    {
        foreach (var question in recorded.RootElement.EnumerateArray())
        {
            var (operation, answer) = (question.GetProperty("operation"), Rows(question.GetProperty("answer")));
            var given = Rows(await _node.CallAsync(operation));
            Assert.True(answer.SequenceEqual(given), $"{Path.GetFileName(archive)}, {operation}: {answer.Count} rows became {given.Count}\n{string.Join('\n', answer.Except(given).Take(3))}\n{string.Join('\n', given.Except(answer).Take(3))}");
        }
    }

    /// <summary>The rows without times and sizes, in an order of their own: so they were recorded.</summary>
    private static List<string> Rows(JsonElement answer) =>
        [.. (answer.ValueKind == JsonValueKind.Array ? answer.EnumerateArray() : Enumerable.Repeat(answer, 1)).Select(row => Plain(row)?.ToJsonString() ?? "null").Order(StringComparer.Ordinal)];

    private static JsonNode? Plain(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => new JsonObject(value.EnumerateObject().Where(member => !Changing.Contains(member.Name)).OrderBy(member => member.Name, StringComparer.Ordinal)
            .Select(member => KeyValuePair.Create(member.Name, Plain(member.Value)))),
        JsonValueKind.Array => new JsonArray([.. value.EnumerateArray().Select(Plain).OrderBy(part => part?.ToJsonString(), StringComparer.Ordinal)]),
        _ => JsonNode.Parse(value.GetRawText()),
    };
}
