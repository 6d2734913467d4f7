using System.Text.Json.Nodes;
using Harper.Actors.Resources;
using Harper.Core.Identity;
using Harper.Host.Http.Rest;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Rest;

/// <summary>Proves that the OpenAPI text describes what is served.</summary>
public sealed class OpenApiSpecs
{
    [Fact]
    public async Task An_attribute_should_allow_null_unless_it_is_required_and_a_patch_should_require_nothing()
    {
        var text = await DescribeAsync("Dog");
        var dog = text["components"]!["schemas"]!["Dog"]!;
        Assert.Equal("""["integer","null"]""", dog["properties"]!["age"]!["type"]!.ToJsonString());
        Assert.Equal("string", (string?)dog["properties"]!["name"]!["type"]);
        Assert.Equal("""["name"]""", dog["required"]!.ToJsonString());
        var patch = (string)text["paths"]!["/Dog/{id}"]!["patch"]!["requestBody"]!["content"]!["application/json"]!["schema"]!["$ref"]!;
        Assert.Null(text["components"]!["schemas"]![patch.Split('/')[^1]]!["required"]);
    }

    [Fact]
    public async Task Tables_with_like_names_should_have_schemas_and_operation_ids_of_their_own()
    {
        var text = await DescribeAsync("dog_house", "DogHouse", "DogHousePatch", "hütte & co");
        var operations = text["paths"]!.AsObject().SelectMany(path => path.Value!.AsObject()).Select(method => method.Value!).ToList();
        Assert.Distinct(operations.Select(operation => (string?)operation["operationId"]));
        Assert.Distinct(text["paths"]!.AsObject().Select(path => path.Value!["put"]?["requestBody"]?.ToJsonString()).OfType<string>());
        Assert.All(text["components"]!["schemas"]!.AsObject(), schema => Assert.Matches("^[A-Za-z0-9._-]+$", schema.Key));
    }

    [Fact]
    public async Task A_class_should_show_each_of_its_methods_and_the_originals_names_be_there()
    {
        var text = await DescribeAsync();
        string[] MethodsOf(string path) => [.. text["paths"]![path]!.AsObject().Select(method => method.Key)];
        Assert.Equal(["get"], MethodsOf("/Greeting"));
        Assert.Equal(["get", "post"], MethodsOf("/Greeting/"));
        Assert.Equal(["get", "post", "put"], MethodsOf("/Greeting/{id}"));
        Assert.NotNull(text["components"]!["schemas"]!["Greeting"]);
        Assert.Equal(["basic", "bearer", "basicAuth", "bearerAuth"], text["components"]!["securitySchemes"]!.AsObject().Select(scheme => scheme.Key));
    }

    private static async Task<JsonObject> DescribeAsync(params string[] tables)
    {
        using var node = new OperationNode();
        var resources = new Dictionary<string, IResource> { ["Greeting"] = new Greeting() };
        foreach (var table in tables)
        {
            await node.DoAsync($$"""
                {"operation":"create_table","table":"{{table}}","primary_key":"id",
                 "attributes":[{"name":"name","type":"String","nullable":false},{"name":"age","type":"Int"}]}
                """);
            resources[table] = new TableResource(DatabaseName.Data, node.Databases.Find(DatabaseName.Data)!.Engine.Catalog.Find(new TableName(table))!);
        }
        return OpenApi.Describe(resources, "http://node:9926");
    }

    private sealed class Greeting : IResource
    {
        public string Path => "Greeting";

        public IReadOnlyList<string> Methods => ["GET", "HEAD", "POST", "PUT", "OPTIONS"];

        public ValueTask<ResourceAnswer> RunAsync(ResourceRequest request, CancellationToken cancellation) => new(ResourceAnswer.Done);
    }
}
