using System.Text.Json;
using Harper.Core.Wire.Records;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Interop;

/// <summary>Names that every object of JavaScript has: an original that is sent an attribute of such a name stops taking in the database.</summary>
[StartsProcesses]
public sealed class PrototypeNameSpecs(MixedPair pair) : IClassFixture<MixedPair>
{
    [Fact]
    public async Task Attributes_that_an_original_cannot_take_should_have_another_name_there_and_their_own_here()
    {
        var table = await pair.CreateTableAsync(pair.Ours, "named");
        foreach (var name in PrototypeNames.All)
            await WriteAsync("insert", table, new() { ["id"] = name, [name] = "x", ["ok"] = 1, ["inner"] = new Dictionary<string, object?> { [name] = 1 } });
        foreach (var name in PrototypeNames.All) await WriteAsync("update", table, new() { ["id"] = name, [name] = "y" });
        await UntilFlowsAsync(table, "after the writes");
        foreach (var name in PrototypeNames.All)
        {
            await pair.Cluster.UntilReadsAsync(pair.Original, "data", table, name, "~" + name, "y");
            await pair.Original.CallAsync(new { operation = "update", database = "data", table, records = new[] { new { id = name, ok = 2 } } });
        }

        foreach (var name in PrototypeNames.All)
        {
            await pair.Cluster.UntilReadsAsync(pair.Ours, "data", table, name, "ok", 2);
            var row = (await MixedCluster.ReadAsync(pair.Ours, "data", table, name))!.Value;
            Assert.Equal("y", row.GetProperty(name).GetString());
            Assert.False(row.TryGetProperty("~" + name, out _));
        }

        await pair.Cluster.UntilAsync("status names them", async () => (await pair.Ours.CallAsync(new { operation = "cluster_status" })).GetProperty("connections")[0]
            .GetProperty("database_sockets").EnumerateArray().Any(socket => socket.TryGetProperty("renamedAttributes", out var names)
                && names.EnumerateArray().Count(name => name.GetString()!.StartsWith("named.", StringComparison.Ordinal)) == PrototypeNames.All.Count()));
        await pair.Ours.CallAsync(new { operation = "resync_database", database = "data", to = pair.Original.Address });
        await UntilFlowsAsync(table, "after the copy");
    }

    [Fact]
    public async Task Tables_of_such_names_and_keys_of_such_names_should_arrive()
    {
        foreach (var name in PrototypeNames.All)
        {
            await pair.CreateTableAsync(pair.Ours, name);
            await WriteAsync("insert", name, new() { ["id"] = 1, ["ok"] = 1 });
        }

        await pair.Ours.CallAsync(new { operation = "create_table", database = "data", table = "keyed", primary_key = "valueOf" });
        await WriteAsync("insert", "keyed", new() { ["valueOf"] = 1, ["ok"] = 1 });
        foreach (var name in PrototypeNames.All) await pair.Cluster.UntilReadsAsync(pair.Original, "data", name, 1, "ok", 1);
        await pair.Cluster.UntilReadsAsync(pair.Original, "data", "keyed", 1, "~valueOf", 1);
    }

    private async Task UntilFlowsAsync(string table, string id)
    {
        await WriteAsync("insert", table, new() { ["id"] = id, ["ok"] = 1 });
        await pair.Cluster.UntilReadsAsync(pair.Original, "data", table, id, "ok", 1);
    }

    private Task<JsonElement> WriteAsync(string operation, string table, Dictionary<string, object?> record) =>
        pair.Ours.CallAsync(new Dictionary<string, object?> { ["operation"] = operation, ["database"] = "data", ["table"] = table, ["records"] = new[] { record } });
}
