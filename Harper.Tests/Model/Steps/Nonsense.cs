using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Roads;

namespace Harper.Tests.Model.Steps;

/// <summary>A request that means nothing. It must not fail with 500, and the end of the history shows that it has changed nothing.</summary>
/// <param name="Path">Null: the body is an operation.</param>
/// <param name="MustBeRefused">False: the request was made by chance, and may happen to mean something.</param>
internal sealed record Nonsense(char Node, Table Table, string Method, string? Path, string? Body, bool MustBeRefused) : StepAt(Node)
{
    private static readonly string[] EmptyUrls = ["()", "[]", "(())", "()|()", "open!=banana", "count=lt=many", "nothing!=1", "count=xx=1", "(count=1"];

    private static readonly string[] EmptyBodies =
    [
        """{"conditions": [{"operator": "or", "conditions": []}]}""",
        """{"conditions": [{"attribute": "count", "comparator": "near", "value": 1}]}""",
        """{"conditions": [{"attribute": "count", "value": 1}], "operator": "xor"}""",
        """{"conditions": [{"attribute": "count", "value": 1}], "sort": {"attribute": "tags", "target": [1, "near"]}}""",
    ];

    private static readonly string[] UrlPieces =
        "name count tags team twice photo day . = != =gt= == * & | ( ) { } , sort( select( limit( -1 null % %00 1e999".Split(' ');

    private static readonly JsonElement[] Junk =
        [.. Json.Parse("""[null, true, -1, 1e300, "", "*", "twice", "team", "photo", [], [[]], [null], {}, {"a": 1}]"""), Json.Of(new string('x', 3000))];

    public override bool NeedsMajority => Table == Shop.Seat && Method == "DELETE";

    public static Nonsense Draw(Dice dice)
    {
        var (node, table) = (dice.Node(), dice.Table());
        var search = OperationsRoad.Search(dice.Query(table));
        var (body, pieces) = (JsonElement.Parse(dice.Pick(EmptyBodies)), string.Concat(dice.Many(1, 6, () => dice.Pick(UrlPieces))));
        return (table.IsDeclared ? dice.Below(5) : dice.Below(2)) switch
        {
            0 => new(node, table, "POST", null, Spoil(search, dice), MustBeRefused: false),
            1 => new(node, table, "POST", null, Json.Text(Json.Of(search).ToValues().SetItems(body.ToValues())), MustBeRefused: true),
            2 => new(node, table, "QUERY", $"/{table}/", body.GetRawText(), MustBeRefused: true),
            3 => new(node, table, "DELETE", $"/{table}/?{dice.Pick(EmptyUrls)}", null, MustBeRefused: true),
            _ => new(node, table, "GET", $"/{table}/{dice.Pick("?", "?", "")}{pieces}", null, MustBeRefused: false),
        };
    }

    public override async Task RunAsync(World world)
    {
        var (node, body) = (world.Real[Node], Body is null ? null : (object)JsonElement.Parse(Body));
        if (await World.AttemptAsync(() => Path is null ? node.DoAsync(body!) : node.RestAsync(Method, Path, body), Table) is null && MustBeRefused)
            throw new Difference(Law.InvalidRequestsAreRefused, $"{Node} took it");
    }

    public override string ToString() => $"{Node}: {Method} {Path ?? "operation"} {Body}";

    /// <summary>Replaces one value of a request, at any depth.</summary>
    private static string Spoil(object request, Dice dice)
    {
        var root = JsonSerializer.SerializeToNode(request)!;
        dice.Pick([.. Within(root)]).ReplaceWith(dice.Pick(Junk));
        return root.ToJsonString();

        static IEnumerable<JsonNode> Within(JsonNode node) =>
            (node is JsonObject members ? members.Select(member => member.Value) : node as JsonArray ?? [])
                .OfType<JsonNode>().SelectMany(child => Within(child).Prepend(child));
    }
}
