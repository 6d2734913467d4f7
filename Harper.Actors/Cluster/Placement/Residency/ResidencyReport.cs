using System.Text.Json;
using Harper.Actors.Borders;
using Harper.Actors.Routing;
using Harper.Core.Keys;
using Harper.Core.Metrics;
using Harper.Core.Residency;

namespace Harper.Actors.Residency;

/// <summary>Tells operators where the records of a spread table stand, as this node knows it.</summary>
internal static class ResidencyReport
{
    /// <summary>Every reason why records may lie otherwise than it was asked, in whole sentences.</summary>
    public static IEnumerable<string> AlarmsOf(SpreadTable table) =>
        Alarms(table, table.Share(), RoutedOf(table)).Concat(Notices(table)).Select(alarm => $"{table}: {alarm}");

    public static void AddTo(MetricReading reading, SpreadTable table)
    {
        var (status, database, name) = (table.Status, table.Database.Name.Value, table.Name.Value);
        var rows = table.Database.Engine.Statistics.Rows.GetValueOrDefault(table.Name);
        var routed = RoutedOf(table);

        // Under an obstacle there are more copies than were asked for, not fewer.
        reading.Add(MetricCatalogue.CopiesShort, Alarms(table, table.Share() with { Obstacle = null }, routed).Any(), database, name);
        reading.Add(MetricCatalogue.RecordsMissing, routed?.Missing ?? status.Missing, database, name);
        reading.Add(MetricCatalogue.RecordsUnchecked, status.IsChecking ? Math.Max(0, rows - status.Checked) : 0, database, name);
        reading.Add(MetricCatalogue.RecordsFetched, status.Fetched, database, name);
        reading.Add(MetricCatalogue.RecordsReleased, status.Released, database, name);
    }

    /// <param name="held">How many records are whole here; null: they were not counted.</param>
    public static void Write(Utf8JsonWriter json, SpreadTable table, long? held)
    {
        var (status, sharing, engine) = (table.Status, table.Share(), table.Database.Engine);
        var rule = (table.Definition?.Residency?.Rule ?? ResidencyRule.Unset).Json;
        var (routed, whyNot) = (RoutedOf(table), RoutedStatus.WhyNot(table.Routed));
        var alarms = Alarms(table, sharing, routed).ToList();
        var missing = routed?.Missing ?? status.Missing;
        var isRepairing = (routed?.IsRepairing ?? status.IsRepairing(sharing.Map)) && missing == 0 && !table.Routed.Steering.IsStalled;
        var isMoving = routed?.IsMoving ?? (whyNot is null || status.IsChecking || status.IsBehind || status.Waiting > 0 || status.Rule != rule
            || status.Proven?.CountsAllOf(sharing.Map) != true);
        json.WriteStartObject();
        json.WriteString("database", table.Database.Name.Value);
        json.WriteString("table", table.Name.Value);
        json.WritePropertyName("residency");
        json.WriteRawValue(rule);
        json.WriteString("state", isRepairing ? "repairing" : alarms.Count > 0 ? "degraded" : isMoving ? "moving" : "in place");
        json.WriteBoolean("routed", routed is not null);
        if (table.Roles is { IsAttached: true } roles)
        {
            json.WriteStartArray("attached_to");
            foreach (var hub in roles.Hubs) json.WriteStringValue(hub.Value);
            json.WriteEndArray();
        }

        if (whyNot is not null) json.WriteString("not_routed_because", whyNot);
        if (routed is not null) json.WriteString("layout", table.Routed.Layout.ToString());
        if (routed is not null && (!table.Routed.IsProven || table.Routed.IsBehind)) json.WriteString("waits_because", routed.Awaited);
        else if (table.Definition is { IsStrict: true } strict && table.Scrub.IsDue(strict))
            json.WriteString("waits_because", $"this node removes records from before the rule from its files: {table.Scrub.Progress}");
        json.WriteNumber("records", routed?.Records ?? engine.Statistics.Rows.GetValueOrDefault(table.Name));
        if (held is { } count) json.WriteNumber("held", count);
        if (status.IsChecking) json.WriteNumber("checked", status.Checked);
        json.WriteNumber("waiting", status.Waiting);
        json.WriteNumber("fetched", status.Fetched);
        json.WriteNumber("released", status.Released);
        if (routed is not null) json.WriteNumber("handed", status.Handed);
        json.WriteNumber("missing", missing);
        json.WriteStartArray("missing_ids");
        foreach (var key in status.SomeMissing) KeyCodec.WriteJson(key.Span, json);
        json.WriteEndArray();
        DoubtReport.Write(json, table);
        json.WriteStartObject("nodes");
        foreach (var node in sharing.Map.Nodes.OrderBy(node => node.Name)) json.WriteString(node.Name.Value, node.State.ToString().ToLowerInvariant());
        json.WriteEndObject();
        json.WriteStartArray("alarms");
        foreach (var alarm in alarms.Concat(Notices(table))) json.WriteStringValue(alarm);
        json.WriteEndArray();
        json.WriteEndObject();
    }

    private static RoutedStatus? RoutedOf(SpreadTable table) =>
        table.Definition?.Routing is { IsRouted: true } routing ? new RoutedStatus(table.Routed, routing) : null;

    /// <summary>What an operator must know although no copy is missing.</summary>
    private static IEnumerable<string> Notices(SpreadTable table)
    {
        if (table.Definition is { IsRouted: true, IsStrict: false } && table.Holders.ObstacleOf(table) is { } outsider)
            yield return $"Every node must first get every record, because {outsider}. Until then nodes that keep rows get nothing of the database";
        if (table.Definition is { IsStrict: true } && table.Tables?.Peers.OutsiderOf(table) is { } stranger)
            yield return $"The rule is strict and {stranger}, so that node gets nothing of the table, and cannot serve it";
        foreach (var alarm in table.Waits.Alarms.Concat(DoubtReport.AlarmsOf(table)).Concat(BorderFindings.TopicAlarms(table))) yield return alarm;
    }

    private static IEnumerable<string> Alarms(SpreadTable table, Sharing sharing, RoutedStatus? routed)
    {
        if (routed is not null && table.IsAttached && table.Attachment.Trouble is { } trouble)
        {
            yield return $"This node is attached and can read no record, because {trouble}";
            yield break;
        }

        var status = table.Status;
        var ofRouting = routed?.Alarms ?? (table.Definition?.Routing?.Loss is { } loss ? [RoutedStatus.Gone(loss)] : []);
        foreach (var alarm in ofRouting.Except(status.Problems)) yield return alarm;
        if (status.Missing > 0)
            yield return "Some records are whole on no node that answers: bring their holders back, or put or delete them. 'residency_status' names them";
        if (status.Halted is { } halted) yield return $"This node moves no records, because {halted}";
        if (routed?.IsRepairing ?? status.IsRepairing(sharing.Map))
            yield return "Some records have fewer copies than were asked for until the repair ends; 'residency_status' shows its progress";
        if (status.Unconfirmed > 0) yield return "The holders of some records have not confirmed them for a minute: see whether changes reach them, and whether all nodes have the same 'replicateTo'";
        if (sharing.Obstacle is { } obstacle) yield return $"This node holds every record, because {obstacle}: let the table flow both ways between all of them";
        foreach (var problem in status.Problems) yield return problem;
        var isStrict = table.Definition is { IsStrict: true };
        foreach (var node in sharing.Map.Counted.Where(node => node.Trouble is not null && (!isStrict || table.Holders.MayRoute(node.Name))))
        {
            yield return $"The copies on {node.Name} do not count now ({node.Trouble})"
                + (node.State == HolderState.Away && !(routed?.Missing > 0) ? "; other nodes take over its share after 'replication.repairAfter'" : "");
        }
    }
}
