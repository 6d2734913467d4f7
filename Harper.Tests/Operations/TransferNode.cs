using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Operations;

/// <summary>A node in this process with declared tables, for specs of jobs, exports and answers in CSV.</summary>
public sealed class TransferNode : IAsyncLifetime
{
    private const string Fields = """
        id: ID @primaryKey  text: String  tags: [String]  days: [Date]  day: Date  raw: Bytes  big: BigInt  any: Any
        made: Float @createdTime
        """;

    private const string Schema = $$"""
        type Person @table @export { id: ID @primaryKey  phone: String }
        type Note @table @export { id: ID @primaryKey  text: String }
        type Wide @table @export { id: ID @primaryKey }
        type Kind @table @export { {{Fields}} }
        type Copy @table @export { {{Fields}} }
        type Asset @table { id: ID @primaryKey  file: Blob }
        type Spare @table { id: ID @primaryKey  file: Blob }
        type Owner @table { id: ID @primaryKey  name: String }
        type Pet @table @export {
          id: ID @primaryKey  age: Int  ownerId: ID  owner: Owner @relationship(from: "ownerId")  months: Int @computed(from: "age * 12")
        }
        type Parcel @table @export { {{Fields}}  file: Blob  note: String }
        type Dated @table @export { id: ID @primaryKey  text: String  made: Date @createdTime }
        """;

    private readonly string _prefix = Loopback.TakePrefix();

    public TransferNode() => Node = new ComponentNode($"{_prefix}.1", "--BULKLOAD_ALLOWEDNETWORKS", $"[\"{ServerAddress}\"]");

    internal ComponentNode Node { get; }

    /// <summary>The address from which the node may load.</summary>
    internal string ServerAddress => $"{_prefix}.9";

    public async ValueTask InitializeAsync()
    {
        var application = Directory.CreateDirectory(Path.Combine(Node.Folder.Below("hdb"), "components", "app")).FullName;
        await File.WriteAllTextAsync(Path.Combine(application, "schema.graphql"), Schema);
        await Node.StartAsync();
    }

    public ValueTask DisposeAsync() => Node.DisposeAsync();

    internal Task<JsonNode> DoAsync(string call) => Node.DoAsync(JsonSerializer.Deserialize<JsonElement>(call));

    /// <summary>Runs a job that must succeed, and returns its row.</summary>
    internal async Task<JsonNode> JobAsync(string call)
    {
        var started = await DoAsync(call);
        Assert.StartsWith("COMPLETE ", await Node.EndOfAsync(started), StringComparison.Ordinal);
        return (await Node.DoAsync(new { operation = "get_job", id = started["job_id"] }))[0]!;
    }
}
