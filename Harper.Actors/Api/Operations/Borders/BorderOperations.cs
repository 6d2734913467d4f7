using System.Text;
using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Storage.Layout;

namespace Harper.Actors.Borders;

/// <summary>Shows on which nodes records lie, and whether strict rules hold on every node.</summary>
internal sealed class BorderOperations(IDatabaseDirectory databases, SpreadTables tables, OtherNodes others) : IOperationFamily
{
    private const int MostKeys = 1000;

    private static readonly TimeSpan LocatePatience = TimeSpan.FromSeconds(5), CheckPatience = TimeSpan.FromMinutes(9);

    public IEnumerable<OperationEntry> Entries =>
    [
        new("locate_records", OperationAccess.SuperUser, LocateAsync),
        new("check_residency", OperationAccess.SuperUser, CheckAsync) { Deadline = TimeSpan.FromMinutes(10) },
    ];

    private static List<RecordKey> KeysIn(OperationFields fields, string? type)
    {
        if (fields.Element("ids") is not { ValueKind: JsonValueKind.Array } ids || ids.GetArrayLength() > MostKeys)
            throw OperationError.Bad($"'ids' must be a list of at most {MostKeys} keys");
        try
        {
            return [.. ids.EnumerateArray().Select(id => KeyName.Of(id, type).Key)];
        }
        catch (KeyFormatException unfit)
        {
            throw OperationError.Bad($"'ids' must be a list of keys: {unfit.Message}");
        }
    }

    private static void Write(Utf8JsonWriter json, string name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts) json.WriteStringValue(text);
        json.WriteEndArray();
    }

    private async ValueTask<OperationAnswer> LocateAsync(OperationCall call, CancellationToken cancellation)
    {
        var (name, named) = TableArguments.Parse(call.Fields);
        var database = databases.Require(name, 404);
        var table = database.Require(named, 404);
        var keys = KeysIn(call.Fields, table.KeyCastType);
        if (!table.IsRouted)
            throw OperationError.Bad($"Table '{name}.{named}' is not routed, so its changes go to every node: 'residency_status' says why, if it is spread");
        var spread = tables.Of(database, table);
        var (routed, body) = (spread.Routed, keys.Aggregate(new ByteBuilder(256), (to, key) => to.Number(key.Length).Bytes(key.Span)).WrittenMemory);
        var asking = Task.WhenAll(routed.Members.Order().Select(async node =>
            (Node: node.Value, Told: await routed.AskAsync(node, BorderAnswers.Copies, body, LocatePatience, cancellation).ConfigureAwait(false))));
        var rows = await RoutedLookup.FindAsync(spread, keys, new LookupOptions { AsksAll = true, Patience = LocatePatience }, cancellation)
            .ConfigureAwait(false);
        var (nodes, layout) = (await asking.ConfigureAwait(false), routed.Layout);
        return new OperationAnswer(200, json =>
        {
            json.WriteStartObject();
            json.WriteStartArray("records");
            for (var i = 0; i < keys.Count; i++)
            {
                json.WriteStartObject();
                json.WritePropertyName("id");
                KeyCodec.WriteJson(keys[i].Span, json);
                if (table.IsStrict && (table.Residency!.Rule.By is null || rows[i] is not null))
                    json.WriteString("place", Border.PlaceOf(table.Residency.Rule, keys[i], rows[i] ?? Border.NoRow, out _)?.Where);
                Write(json, "holders", layout.HoldersOf(keys[i], rows[i]).Order().Select(node => node.Value));
                Write(json, "stored_on", Having(i, Copy.Record));
                Write(json, "key_on", Having(i, Copy.Trace));
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteStartObject("unanswered");
            foreach (var (node, told) in nodes.Where(each => each.Told.Answer is null)) json.WriteString(node, told.Failure);
            json.WriteEndObject();
            json.WriteEndObject();
        });

        IEnumerable<string> Having(int key, Copy copy) => nodes.Where(each => each.Told.Answer?.Body.Span[key] == (byte)copy).Select(each => each.Node);
    }

    private async ValueTask<OperationAnswer> CheckAsync(OperationCall call, CancellationToken cancellation)
    {
        var chosen = tables.All.Where(table => table.Definition is { IsStrict: true });
        if (call.Fields.Has("database") || call.Fields.Has("table"))
        {
            var database = databases.Require(DatabaseArguments.Parse(call.Fields).Database, 404);
            var only = call.Fields.Has("table") ? database.Require(TableArguments.Parse(call.Fields).Table, 404) : null;
            if (only is { IsStrict: false }) throw OperationError.Bad($"Table '{database.Name}.{only.Name}' has no strict rule: 'set_residency' gives it one");
            chosen = chosen.Where(table => table.Database == database && (only is null || table.Name == only.Name));
        }

        var results = new List<(SpreadTable Table, (NodeName Node, bool? Holds, List<string> Findings)[] Nodes)>();
        foreach (var table in chosen.OrderBy(table => table.ToString(), StringComparer.Ordinal))
        {
            var nodes = others.All.Union(table.Routed.Members).Order();
            results.Add((table, await Task.WhenAll(nodes.Select(node => CheckAsync(table, node, cancellation))).ConfigureAwait(false)));
        }

        return new OperationAnswer(200, json =>
        {
            json.WriteStartObject();
            json.WriteBoolean("holds", results.TrueForAll(result => Array.TrueForAll(result.Nodes, node => node.Holds == true)));
            json.WriteStartArray("tables");
            foreach (var (table, nodes) in results) Write(json, table, nodes);
            json.WriteEndArray();
            json.WriteEndObject();
        });
    }

    private static void Write(Utf8JsonWriter json, SpreadTable table, (NodeName Node, bool? Holds, List<string> Findings)[] nodes)
    {
        json.WriteStartObject();
        json.WriteString("database", table.Database.Name.Value);
        json.WriteString("table", table.Name.Value);
        json.WriteBoolean("holds", Array.TrueForAll(nodes, node => node.Holds == true));
        json.WriteStartArray("nodes");
        foreach (var (node, holds, findings) in nodes)
        {
            json.WriteStartObject();
            json.WriteString("name", node.Value);
            json.WriteString("state", holds switch { true => "holds", false => "does not hold", null => "unknown" });
            Write(json, "reasons", findings);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    private async Task<(NodeName Node, bool? Holds, List<string> Findings)> CheckAsync(SpreadTable table, NodeName node, CancellationToken cancellation)
    {
        var routed = table.Routed;
        if (!routed.Members.Contains(node) && table.Roles?.Reaches(node) != true)
            return await CheckStrangerAsync(table, node, cancellation).ConfigureAwait(false);

        // A node may need minutes for its rows, so a short question first shows whether it is there.
        var (answer, failure) = await routed.AskAsync(node, RoutedAnswers.Header, default, LocatePatience, cancellation).ConfigureAwait(false);
        if (answer is null && !routed.Members.Contains(node)) return await CheckStrangerAsync(table, node, cancellation).ConfigureAwait(false);
        var rule = Encoding.UTF8.GetBytes(table.Definition?.Residency!.Rule.Json ?? "");
        if (answer is not null) (answer, failure) = await routed.AskAsync(node, BorderFindings.Topic, rule, CheckPatience, cancellation).ConfigureAwait(false);
        if (answer is null) return (node, null, [$"it cannot be asked: {failure}"]);
        var findings = BorderFindings.Read(answer.Body.Span);
        return (node, findings.Count == 0, findings);
    }

    /// <summary>A node that takes no part in the table gets nothing of it, but may have it from before the rule.</summary>
    private async Task<(NodeName Node, bool? Holds, List<string> Findings)> CheckStrangerAsync(SpreadTable table, NodeName node, CancellationToken cancellation)
    {
        try
        {
            var operation = others.IsOriginal(node) ? "describe_table" : "table_digest";
            var question = new { Operation = operation, Database = table.Database.Name.Value, Table = table.Name.Value };
            var told = await others.CallAsync(node, question, TimeSpan.FromMinutes(1), cancellation).ConfigureAwait(false);
            if (tables.Peers.IsRouting(node) && told.TryGetProperty("rows", out var rows) && rows.GetInt64() == 0) return (node, true, []);
            return (node, false,
                ["it takes no part in the rule, and has a table of this name: upgrade it and let the table flow both ways, or set it up anew"]);
        }
        catch (PeerCallException failure)
        {
            var hasNone = failure.Answered && failure.Message.Contains("does not exist", StringComparison.Ordinal);
            return hasNone ? (node, true, []) : (node, null, [$"it cannot be asked: {failure.Message}"]);
        }
    }
}
