using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Membership;
using static Harper.Core.Wire.Control.ControlFrame;
using static Harper.Core.Wire.Control.ControlFrameReader;

namespace Harper.Core.Wire.Control;

/// <summary>Reads and writes message 140 (NODE_NAME): the sender's name, its tables and its capabilities.</summary>
internal static class PeerNameFrames
{
    public static PeerName Read(ref ControlReader reader, ref int left)
    {
        var name = new NodeName(Text(ref reader, ref left, "the node name"));
        var database = new DatabaseName(Text(ref reader, ref left, "the database name"));
        var tables = TakeElement(ref reader, ref left) ? SchemaFrames.Tables(ref reader) : [];
        var v5 = TakeElement(ref reader, ref left) ? ReadV5(ref reader) : null;
        var ours = TakeElement(ref reader, ref left) ? ReadAnnouncement(ref reader) : null;
        return new PeerName(name, database, tables, v5, ours);
    }

    public static Guid Id(ref ControlReader reader, string what) =>
        Guid.TryParse(reader.Text(what), out var id) ? id : throw FrameError.Malformed($"{what} is no id");

    public static void Write(ControlWriter to, PeerName frame)
    {
        to.Message(ControlCommand.NodeName, frame.Announcement is not null ? 5 : frame.V5 is not null ? 4 : 3);
        to.Text(frame.Node.Value);
        to.Text(frame.Database.Value);
        SchemaFrames.Write(to, frame.Tables);
        if (frame.V5 is { } v5)
        {
            to.Map((v5.SubscriptionSetupAck || !v5.SafeCopyAudit ? 1 : 0) + (v5.SubscriptionSetupBudgetMs is null ? 0 : 1) + (v5.SafeCopyAudit ? 1 : 0)
                + (v5.TakesFloors ? 1 : 0));
            if (v5.SubscriptionSetupAck || !v5.SafeCopyAudit) to.Member("subscriptionSetupAck", v5.SubscriptionSetupAck ? 1 : 0);
            if (v5.SubscriptionSetupBudgetMs is { } budget) to.Member("subscriptionSetupBudgetMs", budget);
            if (v5.SafeCopyAudit) to.Member("safeCopyAudit", 1);
            if (v5.TakesFloors) to.Member("originFloors", FloorFrames.Level);
        }
        else if (frame.Announcement is not null)
        {
            to.Undefined();
        }
        if (frame.Announcement is { } ours) Write(to, ours);
    }

    private static void Write(ControlWriter to, PeerAnnouncement ours)
    {
        ReadOnlySpan<bool> optional =
            [ours.Through is not null, ours.ForkedAt is not null, ours.IsIncomplete, ours.Replaced is not null, !ours.Declined.IsNone];
        to.Map(4 + optional.Count(true));
        to.Text("capabilities");
        to.Array(ours.Capabilities.Length);
        foreach (var capability in ours.Capabilities) to.Text(capability);
        to.Member("nodeId", ours.NodeId.ToString());
        to.Member("incarnation", ours.Incarnation.ToString());
        to.Member("head", ours.Head);
        if (ours.Through is { } through) to.Member("through", through);
        if (ours.ForkedAt is { } forkedAt) to.Member("forkedAt", forkedAt);
        if (ours.IsIncomplete) to.Member("incomplete", true);
        if (!ours.Declined.IsNone)
        {
            to.Text("declined");
            to.Array(ours.Declined.Tables.Count);
            foreach (var table in ours.Declined.Tables.Select(table => table.Value).Order(StringComparer.Ordinal)) to.Text(table);
        }

        if (ours.Replaced is not { } replaced) return;
        to.Text("replaced");
        to.Map(replaced.Count);
        foreach (var (table, version) in replaced.OrderBy(pair => pair.Key.Value, StringComparer.Ordinal)) to.Member(table.Value, version);
    }

    private static ImmutableDictionary<TableName, double> VersionsOfTables(ref ControlReader reader, string what)
    {
        var versions = ImmutableDictionary.CreateBuilder<TableName, double>();
        for (var count = reader.MapHeader(what); count > 0; count--)
        {
            if (reader.MapKey() is { } table) versions[new TableName(table)] = reader.Time(what);
            else reader.Skip();
        }

        return versions.ToImmutable();
    }

    private static V5Capabilities? ReadV5(ref ControlReader reader)
    {
        if (reader.Next != ControlToken.Map)
        {
            reader.Skip();
            return null;
        }
        var (ack, safe, floors) = (false, false, false);
        double? budget = null;
        for (var count = reader.MapHeader("the capabilities"); count > 0; count--)
        {
            var member = reader.MapKey();
            if (reader.TakeAbsent()) continue;
            switch (member)
            {
                case "subscriptionSetupAck" when reader.Next is ControlToken.Boolean or ControlToken.Number: ack = reader.Boolean(member); break;
                case "subscriptionSetupBudgetMs" when reader.Next == ControlToken.Number: budget = reader.Number(member); break;
                case "safeCopyAudit" when reader.Next is ControlToken.Boolean or ControlToken.Number: safe = reader.Boolean(member); break;
                case "originFloors" when reader.Next == ControlToken.Number: floors = reader.Number(member) >= FloorFrames.Level; break;
                default: reader.Skip(); break;
            }
        }
        return new V5Capabilities(ack, budget) { SafeCopyAudit = safe, TakesFloors = floors };
    }

    private static PeerAnnouncement? ReadAnnouncement(ref ControlReader reader)
    {
        if (reader.Next != ControlToken.Map)
        {
            reader.Skip();
            return null;
        }
        ImmutableArray<string> capabilities = [];
        var (node, incarnation, head) = (Guid.Empty, Guid.Empty, 0.0);
        double? through = null, forkedAt = null;
        var isIncomplete = false;
        ImmutableDictionary<TableName, double>? replaced = null;
        var declined = TableFilter.None;
        for (var count = reader.MapHeader("the announcement"); count > 0; count--)
        {
            var member = reader.MapKey();
            if (reader.TakeAbsent()) continue;
            switch (member)
            {
                case "capabilities": capabilities = [.. Names(ref reader, member).Select(name => name.Value)]; break;
                case "nodeId": node = Id(ref reader, member); break;
                case "incarnation": incarnation = Id(ref reader, member); break;
                case "head": head = reader.Time(member); break;
                case "through": through = reader.Time(member); break;
                case "forkedAt": forkedAt = reader.Time(member); break;
                case "incomplete": isIncomplete = reader.Boolean(member); break;
                case "replaced": replaced = VersionsOfTables(ref reader, member); break;
                case "declined": declined = TableFilter.Only(Names(ref reader, member).Select(name => new TableName(name.Value))); break;
                default: reader.Skip(); break;
            }
        }
        return new PeerAnnouncement(capabilities, node, incarnation, head, through)
        {
            ForkedAt = forkedAt, IsIncomplete = isIncomplete, Replaced = replaced, Declined = declined,
        };
    }
}
