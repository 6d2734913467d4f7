using System.Text.Json.Nodes;
using Harper.Client;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Writing;

/// <summary>A node in this process with one application, which the specs of writes share.</summary>
public sealed class WritingNode : IAsyncLifetime
{
    private const string Schema = """
        type Account @table @export { id: ID @primaryKey  sum: Int  owner: String! }
        type Note @table @export { id: ID @primaryKey  text: String  info: String }
        type Loose @table @export { id: Any @primaryKey  v: Int }
        type Order @table @export { id: Int @primaryKey  v: String }
        type Asset @table @export { id: ID @primaryKey  title: String  content: Blob  any: Any  pages: [Page]  day: Date }
        type Page { caption: String  scan: Blob }
        type Shelf @table @export { id: ID @primaryKey  name: String  jars: [Jar] @relationship(to: "shelfId") @enumerable }
        type Jar @table @export {
          id: ID @primaryKey  name: String  grams: Int  shelfId: ID @indexed
          shelf: Shelf @relationship(from: "shelfId")
          kilos: Float @computed(from: "grams / 1000")
          label: String @computed(from: "name + '!'") @enumerable
        }
        type Person @table @export { id: ID @primaryKey  home: Address  past: [Address!]  grid: [[Int]]  days: [Date]  mood: Mood  boss: Chain }
        type Address @sealed { city: String!  zip: Int  since: Date  key: Bytes  geo: Geo }
        type Geo { lat: Float }
        type Chain { rank: Int  next: Chain }
        enum Mood { GLAD SAD }
        """;

    private const string Code = """
        const AsyncFunction = (async () => {}).constructor;
        export class Run extends Resource {
          async post({ code }) { return (await new AsyncFunction(code)()) ?? null; }
        }
        export class OwnNote extends tables.Note {
          get(target) { return super.get(target); }
          put(note) { return tables.Note.put(this.getId(), note); }
          patch(note) { return transaction(() => tables.Note.patch(this.getId(), note)); }
          delete() { return tables.Note.delete(this.getId()); }
        }
        export class PlainNote extends Resource {
          put(note) { return tables.Note.put(this.getId(), note); }
          patch(note) {
            if (this.getContext().headers.get('if-match') === '"mine"') return tables.Note.patch(this.getId(), note);
          }
        }
        export class OwnAsset extends tables.Asset {
          put(asset) { return super.put(asset); }
        }
        """;

    public WritingNode() => Client = new HarperClient($"http://{Node.Address}:9925", "admin", SecuredNode.Password);

    public HarperClient Client { get; }

    internal ComponentNode Node { get; } = new(Loopback.TakePrefix() + ".2", "--JAVASCRIPT_MAXISOLATES", "1");

    internal static Application Declaring(string schema) => new() { ["schema.graphql"] = schema };

    /// <summary>The status and the body of an operation.</summary>
    public Task<string> CallAsync(string operation) => Node.AskAsync("/", "POST", operation, port: 9925);

    public Task<string> AskAsync(string method, string path, string? body = null, params (string, string)[] headers) =>
        Node.AskAsync(path, method, body, headers: headers);

    /// <summary>The body of a record that must be there.</summary>
    public async Task<string> ReadAsync(string path)
    {
        var answer = await Node.AskAsync(path);
        Assert.StartsWith("200 ", answer, StringComparison.Ordinal);
        return answer[4..];
    }

    /// <summary>Runs the body of a function in the application.</summary>
    public Task<string> RunAsync(string code) => AskAsync("POST", "/Run/", new JsonObject { ["code"] = code }.ToJsonString());

    public async ValueTask InitializeAsync()
    {
        await Node.StartAsync();
        await Node.DoAsync(Declaring(Schema).With("resources.js", Code).Deployment("writing"));
    }

    public ValueTask DisposeAsync()
    {
        Client.Dispose();
        return Node.DisposeAsync();
    }
}

[CollectionDefinition(nameof(WritingNode))]
public sealed class OnWritingNode : ICollectionFixture<WritingNode>;
