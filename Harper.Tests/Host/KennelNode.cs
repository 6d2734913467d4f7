using System.Text;
using System.Text.Json.Nodes;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>A node in this process that the specs of a class share, with a small application and the user <c>bob</c>, whose role a spec sets.</summary>
public sealed class KennelNode : IAsyncLifetime
{
    private const string Schema = """
        type Dog @table @export {
          id: ID @primaryKey  name: String @indexed  secret: String @indexed  age: Int
          ownerId: ID @indexed  owner: Owner @relationship(from: "ownerId")
        }
        type Owner @table @export { id: ID @primaryKey  name: String  dogs: [Dog] @relationship(to: "ownerId") }
        type Vault @table @export(rest: false) { id: ID @primaryKey  code: String }
        """;

    private readonly TemporaryFolder _components = new();

    public string Address { get; } = Loopback.TakePrefix() + ".2";

    internal SecuredNode Node { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        var web = Directory.CreateDirectory(_components.Below("kennel/web")).FullName;
        await File.WriteAllTextAsync(_components.Below("kennel/schema.graphql"), Schema);
        foreach (var ending in (string[])["vtt", "yaml", "jsonld", "m3u8", "opus", "flac"]) await File.WriteAllTextAsync(Path.Combine(web, "a." + ending), "a");
        Node = await SecuredNode.StartAsync(Address, ("COMPONENTSROOT", _components.Path), ("LOGGING_LEVEL", "info"));
        await Node.DoAsync("""{"operation":"insert","table":"Dog","records":[{"id":"rex@home","name":"Rex","secret":"bone-7","ownerId":"ann"}]}""");
        await Node.DoAsync("""{"operation":"insert","table":"Owner","records":[{"id":"ann","name":"Ann","undeclared":"pin-9"}]}""");
        await Node.DoAsync("""{"operation":"insert","table":"Vault","records":[{"id":"key-3","code":"code-5"}]}""");
        await Node.DoAsync("""{"operation":"add_role","role":"bob","permission":{}}""");
        await Node.DoAsync($$"""{"operation":"add_user","role":"bob","username":"bob","password":"{{SecuredNode.Password}}","active":true}""");
    }

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        _components.Dispose();
    }

    /// <summary>Sets the role of <c>bob</c>.</summary>
    /// <param name="tables">Each as <c>Dog:ru</c> or <c>Dog:riud name:r age:</c>, with the first letters of the grants on the table and on attributes.</param>
    internal Task AllowAsync(string[]? operations, params string[] tables)
    {
        static JsonObject Grants(string letters, params string[] names) =>
            new(names.Select(name => KeyValuePair.Create(name, (JsonNode?)letters.Contains(name[0], StringComparison.Ordinal))));

        var granted = new JsonObject();
        foreach (var parts in tables.Select(table => table.Split(' ').Select(part => part.Split(':')).ToList()))
        {
            var attributes = new JsonArray();
            foreach (var part in parts.Skip(1))
            {
                attributes.Add(Grants(part[1], "read", "insert", "update"));
                attributes[^1]!["attribute_name"] = part[0];
            }
            granted[parts[0][0]] = Grants(parts[0][1], "read", "insert", "update", "delete");
            granted[parts[0][0]]!["attribute_permissions"] = attributes;
        }
        var permission = new JsonObject { ["data"] = new JsonObject { ["tables"] = granted } };
        if (operations is not null) permission["operations"] = new JsonArray([.. operations.Select(name => (JsonNode)name)]);
        return Node.DoAsync($$"""{"operation":"alter_role","id":"bob","permission":{{permission.ToJsonString()}}}""");
    }

    internal Task<NodeAnswer> AsBobAsync(string body) => Node.CallAsync(body, SecuredNode.Basic("bob"));

    /// <param name="request">The method and the path.</param>
    /// <param name="headers">Whole lines, a character for each byte.</param>
    internal async Task<RawAnswer> AskAsync(string request, string? user = "admin", string headers = "", string body = "", int port = 9926)
    {
        var text = new StringBuilder(request).Append(" HTTP/1.1\r\nHost: a\r\n").Append(headers);
        if (user is not null) text.Append("Authorization: ").Append(SecuredNode.Basic(user)).Append("\r\n");
        if (body.Length > 0) text.Append("Content-Type: application/json\r\nContent-Length: ").Append(body.Length).Append("\r\n");
        using var client = await RawClient.ConnectAsync(Address, port);
        return await client.AskAsync(text.Append("\r\n").Append(body).ToString());
    }
}
