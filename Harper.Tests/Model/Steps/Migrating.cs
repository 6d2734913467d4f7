using System.Text.Json;
using Harper.Tests.Model.Expected;
using Harper.Tests.Model.Real;
using Harper.Tests.Model.Roads;
using Harper.Tests.Postgres;

namespace Harper.Tests.Model.Steps;

/// <summary>The one table that a history declares by SQL.</summary>
/// <param name="Name">Null: there is none.</param>
/// <param name="Values">Those of its column, whose places are the keys.</param>
internal sealed record Ledger(string? Name, string Column, int[] Values)
{
    public static readonly string[] Names = ["ledger", "journal"];

    public static readonly Ledger None = new(null, "amount", []);

    /// <summary>The node has this table and none under its other name, on the road of operations and on that of SQL.</summary>
    public async Task CompareAsync(RealNode node)
    {
        var wanted = Json.Of(Values.Select((value, id) => new Dictionary<string, int> { ["id"] = id, [Column] = value }));
        foreach (var table in Names)
        {
            object[] questions =
            [
                new { operation = "search_by_value", table, attribute = "id", value = "*", get_attributes = (string[])["*"] },
                new { operation = "sql", sql = $"SELECT * FROM data.{table} ORDER BY id" },
            ];
            foreach (var question in questions)
            {
                var seen = Json.Null;
                var refusal = await World.AttemptAsync(async () => seen = await node.DoAsync(question));
                if (table == Name ? !JsonElement.DeepEquals(wanted, seen) : refusal is null)
                    throw new Difference(Law.SchemasChangeWithTheirRows, $"{node.Name} has {refusal?.Answer ?? $"{seen}"} as {table}, and {Name} is {wanted}");
            }
        }
    }
}

internal enum Migration { RenameTable, RenameColumn, Retype, ReplaceColumn, Index, Truncate, Drop }

/// <summary>One transaction that creates or changes the ledger, and adds a row under the new schema.</summary>
internal sealed record MigrateSchema(char Node, Migration Kind, bool RollsBack) : StepAt(Node)
{
    public override bool NeedsMajority => true;

    public static MigrateSchema Draw(Dice dice) => new(dice.Node(), dice.Pick(Enum.GetValues<Migration>()), dice.OneIn(5));

    public static async Task TidyAsync(RealNode node)
    {
        await node.UntilCurrentAsync();
        using var probe = await PgProbe.LogInAsync(node.Address);
        await PostgresRoad.AskAsync(probe, $"DROP TABLE IF EXISTS {string.Join(", ", Ledger.Names)}");
    }

    public override async Task RunAsync(World world)
    {
        var (statement, after) = Change(world.Ledger);
        world.HasMigrated = true;
        using var probe = await PgProbe.LogInAsync(world.Real[Node].Address);
        await PostgresRoad.AskAsync(probe, $"BEGIN; {statement}");
        if (after.Name is not null)
        {
            await PostgresRoad.AskAsync(probe, $"INSERT INTO {after.Name} (id, {after.Column}) VALUES ({after.Values.Length}, {after.Values.Length + 1})");
            after = after with { Values = [.. after.Values, after.Values.Length + 1] };
        }

        await PostgresRoad.AskAsync(probe, RollsBack ? "ROLLBACK" : "COMMIT");
        world.Ledger = RollsBack ? world.Ledger : after;
        await world.ReplicateAsync();
        foreach (var node in world.Expected.Connected) await world.Ledger.CompareAsync(world.Real[node]);
        await CompareIndexesAsync(probe, world.Ledger);
    }

    public override string ToString() => $"{Node}: migrates by {Kind}{(RollsBack ? ", and rolls back" : "")}";

    private static string IndexesOn(string table, string column) =>
        $"CREATE INDEX ON {table} ({column}); CREATE INDEX ON {table} (({column} + 1) DESC, id) WHERE id >= 0; "
        + $"CREATE INDEX ON {table} USING gin ((ARRAY[{column}]))";

    private static async Task CompareIndexesAsync(PgProbe probe, Ledger ledger)
    {
        if (ledger is not { Name: { } table, Values: [.., var last] }) return;
        var wanted = ledger.Values.Index().Where(row => row.Item == last).Select(row => $"{row.Index}").ToList();
        foreach (var condition in (string[])[$"{ledger.Column} + 1 = {last + 1} AND id >= 0", $"ARRAY[{ledger.Column}] @> '{{{last}}}'"])
        {
            var seen = await PostgresRoad.AskAsync(probe, $"SELECT id FROM {table} WHERE {condition} ORDER BY id");
            if (!wanted.SequenceEqual(seen))
                throw new Difference(Law.SchemasChangeWithTheirRows, $"{condition} finds {string.Join(", ", seen)} and not {string.Join(", ", wanted)}");
        }
    }

    private (string Statement, Ledger After) Change(Ledger now)
    {
        var (table, column) = (now.Name, now.Column);
        if (table is null)
            return ($"CREATE TABLE ledger (id int PRIMARY KEY, amount int); {IndexesOn("ledger", "amount")}", Ledger.None with { Name = "ledger" });
        var (otherTable, otherColumn) = (Ledger.Names.First(name => name != table), column == "amount" ? "total" : "amount");
        return Kind switch
        {
            Migration.RenameTable => ($"ALTER TABLE {table} RENAME TO {otherTable}", now with { Name = otherTable }),
            Migration.RenameColumn => ($"ALTER TABLE {table} RENAME {column} TO {otherColumn}", now with { Column = otherColumn }),
            Migration.Retype =>
                ($"ALTER TABLE {table} ALTER {column} TYPE smallint USING {column} + 1", now with { Values = [.. now.Values.Select(one => one + 1)] }),
            Migration.ReplaceColumn =>
                ($"ALTER TABLE {table} DROP {column}, ADD {column} int DEFAULT 7", now with { Values = [.. now.Values.Select(_ => 7)] }),
            Migration.Index => (IndexesOn(table, column), now),
            Migration.Truncate => ($"TRUNCATE {table}", now with { Values = [] }),
            _ => ($"DROP TABLE {table}", Ledger.None),
        };
    }
}
