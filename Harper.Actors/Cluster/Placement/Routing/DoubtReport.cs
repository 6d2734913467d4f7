using System.Text.Json;
using Harper.Actors.Residency;
using Harper.Core.Keys;
using Harper.Core.Routing;

namespace Harper.Actors.Routing;

/// <summary>Tells operators of the <see cref="DoubtedRecords"/> of a table.</summary>
internal static class DoubtReport
{
    private const int MostNamed = 10_000;

    public static IEnumerable<string> AlarmsOf(SpreadTable table) => Read(table, 1).Select(found =>
        (found.Doubt == Doubt.Counters
            ? "Counters may include additions from before a write that set or deleted them, because that write came late: correct them"
            : "Deleted records may be back, because this node was restored after their holders had changed: delete them again")
        + (found.Keys[0].Length > 0 ? " ('residency_status' names them)" : "") + ", then send 'set_residency' to this node to end this alarm");

    public static void Write(Utf8JsonWriter json, SpreadTable table)
    {
        if (Read(table, MostNamed) is not [_, ..] all) return;
        json.WriteStartObject("doubted_ids");
        foreach (var (doubt, keys) in all)
        {
            json.WriteStartArray(doubt.ToString().ToLowerInvariant());
            foreach (var key in keys.Where(key => key.Length > 0)) KeyCodec.WriteJson(key.Span, json);
            json.WriteEndArray();
        }

        json.WriteEndObject();
    }

    private static List<(Doubt Doubt, List<RecordKey> Keys)> Read(SpreadTable table, int most) => table.Definition is not { } definition ? []
        : [.. Enum.GetValues<Doubt>().Select(doubt => (doubt, Keys: table.Database.Engine.Doubted(definition, doubt, most))).Where(one => one.Keys.Count > 0)];
}
