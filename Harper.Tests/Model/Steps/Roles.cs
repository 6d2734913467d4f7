using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Model.Roads;
using Harper.Tests.Support;

namespace Harper.Tests.Model.Steps;

/// <summary>A user who may call many operations, but read only the names and counts of some tables. Of the table Plain, no attribute is open.</summary>
internal static class Clerk
{
    public const string Name = "clerk";

    public static bool Reads(Table table) => table == Shop.Item || table.IsSpread || table == Shop.Loose;

    public static async Task HireAsync(RealNode node)
    {
        await node.DoAsync(new { operation = "add_role", role = Name, permission = Rights(read: true) });
        await node.DoAsync(new { operation = "add_user", username = Name, password = SecuredNode.Password, role = Name, active = true });
    }

    public static async Task AllowAsync(RealNode node, bool read)
    {
        var role = (await node.DoAsync(new { operation = "user_info" }, Name)).GetProperty("role");
        await node.DoAsync(new { operation = "alter_role", id = role.GetProperty("id"), role = Name, permission = Rights(read) });
    }

    private static object Rights(bool read)
    {
        var tables = Shop.Tables.Where(Reads).ToDictionary(table => table.Name, _ => Table(read, read, Shop.Name, Shop.Count));
        tables[Shop.Plain.Name] = Table(true, false, Shop.Hidden);
        string[] operations = ["read_only", "sql", "user_info", "read_audit_log", "read_transaction_log", "table_digest", "get_conflicts"];
        return new { operations, data = new { tables } };

        static object Table(bool readsTable, bool read, params Field[] fields) => new
        {
            read = readsTable,
            insert = false,
            update = false,
            delete = false,
            attribute_permissions = fields.Select(field => new { attribute_name = field.Name, read, insert = false, update = false }),
        };
    }
}

/// <summary>The clerk asks for a table in every way. No answer may show a secret, tell whether a record has one, or give the keys of a closed table.</summary>
internal sealed record Pry(char Node, Table Table) : StepAt(Node)
{
    public override async Task RunAsync(World world)
    {
        var (node, table) = (world.Real[Node], Table.Name);
        var all = new Query(Table);
        var bySecret = new Query(Table, new Filter.Comparison(Shop.Hidden.Name, "sw", Json.Of("cl")));
        var byTeam = new Query(Table, new Filter.Comparison("team.secret", "ne", Json.Null));
        object[] open =
        [
            OperationsRoad.Search(all), RestRoad.PathOf(all), $"/{table}/?select(id,secret,team{{secret}})",
            new { operation = "sql", sql = $"SELECT * FROM `{table}`" },
            new { operation = "read_audit_log", database = "data", table, search_type = "timestamp", search_values = new[] { world.Start } },
            new { operation = "read_transaction_log", database = "data", table, from = world.Start },
            .. world.IsStalled ? (object[])[] : [new { operation = "get_conflicts", table }],
        ];
        object[] closed =
        [
            OperationsRoad.Search(bySecret), RestRoad.PathOf(bySecret), RestRoad.PathOf(byTeam), RestRoad.PathOf(all with { SortBy = Shop.Hidden.Name }),
            new { operation = "sql", sql = $"SELECT COUNT(*) FROM `{table}` WHERE secret IS NULL" },
            new { operation = "sql", sql = $"WITH t AS (SELECT RANK() OVER (ORDER BY secret) FROM `{table}`) SELECT 1 IN (SELECT * FROM t)" },
            new { operation = "table_digest", database = "data", table },
        ];
        var keys = Clerk.Reads(Table) ? [] : world.Expected.Search(Node, all).Keys.Select(key => Table.Key(key).GetRawText()).ToList();
        foreach (var request in open.Concat(closed))
        {
            var answer = "";
            var refusal = await World.AttemptAsync(
                async () => answer = request is string path
                    ? await node.RestAsync("GET", path, user: Clerk.Name)
                    : (await node.DoAsync(request, Clerk.Name)).GetRawText(), Table);
            var tells = refusal is null && (closed.Contains(request) || keys.Any(key => answer.Contains($"\"id\":{key}", StringComparison.Ordinal)));
            if (tells || (refusal?.Answer ?? answer).Contains(Shop.Secret, StringComparison.Ordinal))
                throw new Difference(Law.RolesLearnNothing, $"{Json.Text(request)} answered {refusal?.Answer ?? answer}");
        }
    }

    public override string ToString() => $"{Node}: The clerk pries into {Table}";
}

/// <summary>The clerk subscribes, and loses the right to read. What is written after that is none of the clerk's business.</summary>
internal sealed record RightsEnd(char Node) : StepAt(Node)
{
    public override async Task RunAsync(World world)
    {
        await using var subscriber = new Subscriber(Via.Rest, new Query(Shop.Item), Clerk.Name);
        await subscriber.ConnectAsync(world, Node);
        await Clerk.AllowAsync(world.Real[Node], read: false);
        await new Commit(Node, Via.Rest, new Write(Verb.Put, Shop.Item, "news", Json.Of(new { name = "news" }).ToValues())).RunAsync(world);
        await subscriber.UntilAsync(() => subscriber.Records.ContainsKey("news") || subscriber.Listening.IsCompleted, world.Patience);
        await Clerk.AllowAsync(world.Real[Node], read: true);
        if (Json.Text(subscriber.Records).Contains(Shop.Secret, StringComparison.Ordinal) || subscriber.Records.ContainsKey("news"))
            throw new Difference(Law.RolesLearnNothing, $"the subscription brought {Json.Text(subscriber.Records)}");
    }

    public override bool Applies(World world) => base.Applies(world) && world.Expected.Get(Node, Shop.Item, "news") is null;

    public override string ToString() => $"{Node}: The clerk subscribes to Item and loses the right to read it; then Item/news is written";
}
