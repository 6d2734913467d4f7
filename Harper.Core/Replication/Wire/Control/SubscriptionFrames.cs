using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Snapshots;
using static Harper.Core.Wire.Control.ControlFrame;
using static Harper.Core.Wire.Control.ControlFrameReader;

namespace Harper.Core.Wire.Control;

/// <summary>Reads and writes 129 and 147 (what a dialler asks for), 148 and 149 (the beginning and the end of a copy).</summary>
internal static class SubscriptionFrames
{
    public static SubscriptionRequest Request(ref ControlReader reader, ref int left)
    {
        Require(ref reader, ref left, "the subscriptions");
        var count = reader.ArrayHeader("the subscriptions");
        var entries = ImmutableArray.CreateBuilder<SubscriptionEntry>();
        for (; count > 0; count--) entries.Add(Entry(ref reader));
        var excluded = TakeElement(ref reader, ref left) ? Names(ref reader, "the excluded nodes") : default;
        return new SubscriptionRequest(entries.DrainToImmutable(), excluded, Opaque(ref reader, ref left));
    }

    public static SubscriptionUpdate Update(ref ControlReader reader, ref int left)
    {
        Require(ref reader, ref left, "the subscription update");
        ImmutableArray<NodeName> exclude = [], include = [];
        for (var count = reader.MapHeader("the subscription update"); count > 0; count--)
        {
            var name = reader.MapKey();
            if (reader.TakeAbsent()) continue;
            switch (name)
            {
                case "excludeNodes": exclude = Names(ref reader, name); break;
                case "includeNodes": include = Names(ref reader, name); break;
                default: reader.Skip(); break;
            }
        }
        return new SubscriptionUpdate(exclude, include);
    }

    public static CopyStart CopyStart(ref ControlReader reader, ref int left)
    {
        Require(ref reader, ref left, "the start of the copy");
        var startTime = reader.Time("the start of the copy");
        var order = TakeElement(ref reader, ref left) ? (int)reader.Integer("the copy order", 0, int.MaxValue) : 1;
        if (!TakeElement(ref reader, ref left)) return new CopyStart(startTime, order);
        if (reader.Next == ControlToken.Map) return new CopyStart(startTime, order, Source(ref reader));

        // 5.3 has something else in this place.
        reader.Skip();
        return new CopyStart(startTime, order) { HasMore = true };
    }

    public static void Write(ControlWriter to, SubscriptionRequest frame)
    {
        var extra = !frame.SetupRequestId.IsEmpty ? 2 : frame.ExcludedNodes.IsDefault ? 0 : 1;
        to.Message(ControlCommand.SubscriptionRequest, 1 + extra);
        to.Array(frame.Entries.Length);
        foreach (var entry in frame.Entries) Write(to, entry);
        if (extra == 0) return;
        if (frame.ExcludedNodes.IsDefault) to.Undefined();
        else ControlFrameWriter.Names(to, frame.ExcludedNodes);
        if (extra == 2) to.Raw(frame.SetupRequestId.Span);
    }

    public static void Write(ControlWriter to, SubscriptionUpdate frame)
    {
        to.Message(ControlCommand.SubscriptionUpdate, 1);
        to.Map((frame.ExcludeNodes.IsEmpty ? 0 : 1) + (frame.IncludeNodes.IsEmpty ? 0 : 1));
        if (!frame.ExcludeNodes.IsEmpty)
        {
            to.Text("excludeNodes");
            ControlFrameWriter.Names(to, frame.ExcludeNodes);
        }
        if (frame.IncludeNodes.IsEmpty) return;
        to.Text("includeNodes");
        ControlFrameWriter.Names(to, frame.IncludeNodes);
    }

    public static void Write(ControlWriter to, CopyStart frame)
    {
        to.Message(ControlCommand.CopyStart, frame.Source is null ? 2 : 3);
        to.Number(frame.StartTime);
        to.Integer(frame.OrderVersion);
        if (frame.Source is null) return;
        var lacksRows = frame.Source.Lacks != MissingCause.None;
        to.Map((lacksRows ? 4 : 3) + (frame.Source.Records is null ? 0 : 1) + (frame.Source.IsPartial ? 2 : 0) + (frame.Source.Answers is null ? 0 : 1)
            + (frame.Source.Purges is null ? 0 : 1));
        to.Text("vector");
        ControlFrameWriter.Vector(to, frame.Source.Vector);
        to.Text("floor");
        ControlFrameWriter.Vector(to, frame.Source.Floor);
        to.Member("incarnation", frame.Source.Incarnation.ToString());
        if (lacksRows) to.Member("lacks", (int)frame.Source.Lacks);
        if (frame.Source.Records is { } records) to.Member("records", (double)records);
        if (frame.Source.Only is { } only)
        {
            to.Member("partial", true);
            to.Text("only");
            ControlFrameWriter.Filter(to, only);
        }
        if (frame.Source.Answers is { } answers) to.Member("answers", answers);
        if (frame.Source.Purges is not { } purges) return;
        to.Text("purges");
        to.Map(7 + (purges.AcceptedLossUpTo > 0 ? 1 : 0) + (purges.UnreportedUpTo > 0 ? 1 : 0) + (purges.Incarnations.IsEmpty ? 0 : 1));
        if (purges.UnreportedUpTo > 0) to.Member("unreported", purges.UnreportedUpTo);
        to.Member("lost", purges.LostUpTo);
        if (purges.AcceptedLossUpTo > 0) to.Member("accepted", purges.AcceptedLossUpTo);
        to.Member("acknowledged", purges.IsAcknowledged);
        to.Member("stale", purges.IsStale);
        to.Text("vector");
        ControlFrameWriter.Vector(to, purges.PurgedTo);
        to.Text("complete");
        ControlFrameWriter.Filter(to, purges.Complete);
        to.Text("stages");
        ControlFrameWriter.Filter(to, purges.Stages);
        to.Text("recreated");
        to.Map(purges.RecreatedAt.Count);
        foreach (var (table, version) in purges.RecreatedAt.OrderBy(each => each.Key.Value, StringComparer.Ordinal)) to.Member(table.Value, version);
        if (purges.Incarnations.IsEmpty) return;
        to.Text("incarnations");
        to.Map(purges.Incarnations.Count);
        foreach (var (peer, incarnation) in purges.Incarnations.OrderBy(each => each.Key)) to.Member(peer.Value, incarnation.ToString());
    }

    public static CopyComplete CopyComplete(ref ControlReader reader, ref int left)
    {
        double? head = TakeElement(ref reader, ref left) ? reader.Time("the head") : null;
        return new CopyComplete(head, TakeElement(ref reader, ref left) ? Vector(ref reader, "the vector at the end of a copy") : ImmutableDictionary<NodeName, double>.Empty);
    }

    public static void Write(ControlWriter to, CopyComplete frame)
    {
        to.Message(ControlCommand.CopyComplete, frame.Head is null ? 0 : frame.Vector.IsEmpty ? 1 : 2);
        if (frame.Head is not { } head) return;
        to.Number(head);
        if (!frame.Vector.IsEmpty) ControlFrameWriter.Vector(to, frame.Vector);
    }

    private static SubscriptionEntry Entry(ref ControlReader reader)
    {
        string? name = null;
        var (byDefault, startTime) = (true, 0.0);
        var tables = ImmutableArray<TableName>.Empty;
        bool? isLeader = null;
        var isWhole = false;
        double? endTime = null, rowsTo = null;
        CopyResume? resume = null;
        ImmutableDictionary<NodeName, double>? messagesTo = null;
        for (var count = reader.MapHeader("a subscription"); count > 0; count--)
        {
            var member = reader.MapKey();
            if (reader.TakeAbsent()) continue;
            switch (member)
            {
                case "name": name = reader.Text(member); break;
                case "replicateByDefault": byDefault = reader.Boolean(member); break;
                case "tables": tables = [.. Names(ref reader, member).Select(table => new TableName(table.Value))]; break;
                // A position that was damaged at the peer tells nothing about what the peer has, so it counts as 0 and the peer gets a copy. If it were
                // refused, the peer would send it again for ever.
                case "startTime": startTime = reader.Number(member) is var time && double.IsFinite(time) && time > 0 ? time : 0; break;
                case "isLeader": isLeader = reader.Boolean(member); break;
                case "whole": isWhole = reader.Boolean(member); break;
                case "messagesTo": messagesTo = Vector(ref reader, member); break;
                case "rowsTo": rowsTo = reader.Number(member) is > 0 and var position ? position : null; break;
                case "endTime": endTime = reader.Number(member); break;
                case "copyResume": resume = Resume(ref reader); break;
                default: reader.Skip(); break;
            }
        }
        if (name is null) throw reader.Wrong("the name of a subscription");
        return new SubscriptionEntry(new NodeName(name), startTime, byDefault, tables, isLeader, endTime, resume)
        {
            IsWhole = isWhole,
            MessagesTo = messagesTo,
            RowsTo = rowsTo,
        };
    }

    private static CopyResume Resume(ref ControlReader reader)
    {
        var (startTime, order) = (0.0, 1);
        double? since = null;
        int? number = null;
        bool? onlyByDefault = null;
        var only = ImmutableArray<NodeName>.Empty;
        TableName? table = null;
        RecordKey? after = null;
        SnapshotRequest? snapshot = null;
        for (var count = reader.MapHeader("the place in a copy"); count > 0; count--)
        {
            var member = reader.MapKey();
            if (reader.TakeAbsent()) continue;
            switch (member)
            {
                case "copyStartTime": startTime = reader.Time(member); break;
                case "currentTable": table = new TableName(reader.Text(member)); break;
                case "afterKey": after = WireKey.Read(ref reader); break;
                case "copyOrder": order = (int)reader.Integer(member, 0, int.MaxValue); break;
                case "since": since = reader.Time(member); break;
                case "snapshot": snapshot = Snapshot(ref reader); break;
                case "number": number = (int)reader.Integer(member, 0, int.MaxValue); break;
                case "onlyByDefault": onlyByDefault = reader.Boolean(member); break;
                case "onlyTables": only = Names(ref reader, member); break;
                default: reader.Skip(); break;
            }
        }
        var tables = onlyByDefault is { } byDefault ? new TableFilter(byDefault, [.. only.Select(name => new TableName(name.Value))]) : null;
        return new CopyResume(startTime, table, after, order) { Since = since, Only = tables, Number = number, Snapshot = snapshot };
    }

    private static SnapshotRequest Snapshot(ref ControlReader reader)
    {
        const string what = "the format, ID and offset of a snapshot";
        if (reader.ArrayHeader(what) != 3) throw reader.Wrong(what);
        var format = (int)reader.Integer(what, 0, int.MaxValue);
        return Guid.TryParse(reader.Text(what), out var id) ? new SnapshotRequest(format, id, reader.Integer(what, 0)) : throw reader.Wrong(what);
    }

    private static CopySource Source(ref ControlReader reader)
    {
        var (vector, floor) = (ImmutableDictionary<NodeName, double>.Empty, ImmutableDictionary<NodeName, double>.Empty);
        var incarnation = Guid.Empty;
        var lacks = MissingCause.None;
        long? records = null;
        TableFilter? only = null;
        int? answers = null;
        PurgeState? purges = null;
        for (var count = reader.MapHeader("the source of a copy"); count > 0; count--)
        {
            var member = reader.MapKey();
            if (reader.TakeAbsent()) continue;
            switch (member)
            {
                case "vector": vector = Vector(ref reader, member); break;
                case "floor": floor = Vector(ref reader, member); break;
                case "incarnation": incarnation = PeerNameFrames.Id(ref reader, member); break;
                case "lacks": lacks = (MissingCause)Math.Min(reader.Integer(member, 0), (int)MissingCause.Repair); break;
                case "records": records = (long)Math.Clamp(reader.Number(member), 0, 1e15); break;
                // This source does not name the tables of its partial copy, so none counts as copied for sure.
                case "partial": only ??= reader.Boolean(member) ? TableFilter.None : null; break;
                case "only": only = Filter(ref reader, member); break;
                case "purges": purges = Purges(ref reader); break;
                case "answers": answers = (int)reader.Integer(member, 0, int.MaxValue); break;
                default: reader.Skip(); break;
            }
        }
        return new CopySource(vector, floor, incarnation, records) { Only = only, Lacks = lacks, Answers = answers, Purges = purges };
    }

    private static ImmutableDictionary<NodeName, Guid> IncarnationsOfPeers(ref ControlReader reader, string what)
    {
        var incarnations = ImmutableDictionary.CreateBuilder<NodeName, Guid>();
        for (var count = reader.MapHeader(what); count > 0; count--)
        {
            var peer = new NodeName(reader.Text(what));
            incarnations[peer] = PeerNameFrames.Id(ref reader, what);
        }

        return incarnations.ToImmutable();
    }

    private static PurgeState Purges(ref ControlReader reader)
    {
        var purges = new PurgeState([], Complete: TableFilter.None, Stages: TableFilter.All);
        for (var count = reader.MapHeader("the purges of a source"); count > 0; count--)
        {
            var member = reader.MapKey();
            if (reader.TakeAbsent()) continue;
            switch (member)
            {
                case "acknowledged": purges = purges with { IsAcknowledged = reader.Boolean(member) }; break;
                case "lost": purges = purges with { LostUpTo = reader.Number(member) }; break;
                case "accepted": purges = purges with { AcceptedLossUpTo = reader.Number(member) }; break;
                case "unreported": purges = purges with { UnreportedUpTo = reader.Number(member) }; break;
                case "stale": purges = purges with { IsStale = reader.Boolean(member) }; break;
                case "vector": purges = purges with { PurgedTo = Vector(ref reader, member) }; break;
                case "complete": purges = purges with { Complete = Filter(ref reader, member) }; break;
                case "recreated":
                    var versions = Vector(ref reader, member).ToImmutableDictionary(each => new TableName(each.Key.Value), each => each.Value);
                    purges = purges with { RecreatedAt = versions };
                    break;
                case "incarnations": purges = purges with { Incarnations = IncarnationsOfPeers(ref reader, member) }; break;
                case "stages": purges = purges with { Stages = Filter(ref reader, member) }; break;
                default: reader.Skip(); break;
            }
        }

        return purges;
    }

    private static void Write(ControlWriter to, SubscriptionEntry entry)
    {
        to.Map(4 + (entry.IsLeader is null ? 0 : 1) + (entry.EndTime is null ? 0 : 1) + (entry.CopyResume is null ? 0 : 1)
            + (entry.IsWhole ? 1 : 0) + (entry.MessagesTo is null ? 0 : 1) + (entry.RowsTo is null ? 0 : 1));
        to.Member("name", entry.Name.Value);
        to.Member("replicateByDefault", entry.ReplicateByDefault);
        to.Text("tables");
        to.Array(entry.Tables.Length);
        foreach (var table in entry.Tables) to.Text(table.Value);
        to.Member("startTime", entry.StartTime);
        if (entry.IsLeader is { } isLeader) to.Member("isLeader", isLeader);
        if (entry.IsWhole) to.Member("whole", true);
        if (entry.RowsTo is { } rowsTo) to.Member("rowsTo", rowsTo);
        if (entry.EndTime is { } endTime) to.Member("endTime", endTime);
        if (entry.CopyResume is { } resume) Write(to, resume);
        if (entry.MessagesTo is not { } messagesTo) return;
        to.Text("messagesTo");
        ControlFrameWriter.Vector(to, messagesTo);
    }

    private static void Write(ControlWriter to, CopyResume resume)
    {
        to.Text("copyResume");
        to.Map(2 + (resume.Table is null ? 0 : 1) + (resume.After is null ? 0 : 1) + (resume.Since is null ? 0 : 1) + (resume.Number is null ? 0 : 1)
            + (resume.Only is null ? 0 : 2) + (resume.Snapshot is null ? 0 : 1));
        to.Member("copyStartTime", resume.StartTime);
        if (resume.Table is { } table) to.Member("currentTable", table.Value);
        if (resume.After is { } after)
        {
            to.Text("afterKey");
            WireKey.Write(to, after);
        }
        to.Member("copyOrder", resume.OrderVersion);
        if (resume.Since is { } since) to.Member("since", since);
        if (resume.Number is { } number) to.Member("number", number);
        if (resume.Snapshot is { } snapshot)
        {
            to.Text("snapshot");
            to.Array(3);
            to.Number(snapshot.Format);
            to.Text(snapshot.Id.ToString());
            to.Number(snapshot.Offset);
        }

        if (resume.Only is not { } only) return;
        to.Member("onlyByDefault", only.ByDefault);
        to.Text("onlyTables");
        to.Array(only.Tables.Count);
        foreach (var name in only.Tables.OrderBy(name => name.Value, StringComparer.Ordinal)) to.Text(name.Value);
    }
}
