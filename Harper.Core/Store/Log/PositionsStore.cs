using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Positions;

/// <summary>
/// Keeps positions in the meta family, one entry per fact, so that a commit writes only what changed. Each entry has a checksum. An entry that cannot be read
/// is dropped and counted: without a position the data is fetched again, while a wrong position would leave data out.
/// </summary>
internal static class PositionsStore
{
    /// <summary>Stored for a database that was empty when it was restored or repaired, because 0 means that it was neither.</summary>
    private const double SetBackWhileEmpty = -1;

    [ThreadStatic]
    private static (ByteBuilder Key, ByteBuilder Value)? _buffers;

    public static void Write(IStoreBatch batch, ReplicationPositions? before, ReplicationPositions after, OriginTable origins)
    {
        var (key, value) = _buffers ??= (new(16), new(64));

        // Earlier versions leave out the byte behind the head, which shows that one of them has written.
        if (before?.Head != after.Head) Put(batch, MetaKind.Head, key, value, to => to.Double(after.Head).Byte(1));
        if (before?.Incarnation != after.Incarnation) Put(batch, MetaKind.Incarnation, key, value, to => to.Guid(after.Incarnation));
        if (before?.HasHistory != after.HasHistory) Put(batch, MetaKind.HasHistory, key, value, to => to.Byte(after.HasHistory ? (byte)1 : (byte)0));
        if (before?.SetBackAt != after.SetBackAt) Put(batch, MetaKind.SetBack, key, value, to => to.Double(StoredSetBack(after)));
        if (before?.SeededAt != after.SeededAt) Put(batch, MetaKind.Seeded, key, value, to => to.Double(after.SeededAt ?? 0));
        if (before?.Since != after.Since) Put(batch, MetaKind.Since, key, value, to => to.Double(after.Since ?? 0));
        if ((before?.SettledTo ?? 0) != after.SettledTo || (before?.WatermarksAfter ?? 0) != after.WatermarksAfter)
            Put(batch, MetaKind.SettledTo, key, value, to => to.Double(after.SettledTo).Double(after.WatermarksAfter));
        if ((before?.TrimmedTo ?? 0) != after.TrimmedTo) Put(batch, MetaKind.TrimmedTo, key, value, to => to.Double(after.TrimmedTo));
        if ((before?.RecoveredAt ?? 0) != after.RecoveredAt) Put(batch, MetaKind.RecoveredAt, key, value, to => to.Double(after.RecoveredAt));
        if ((before?.UnreportedPurgesUpTo ?? 0) != after.UnreportedPurgesUpTo)
            Put(batch, MetaKind.UnreportedPurges, key, value, to => to.Double(after.UnreportedPurgesUpTo));
        if (before?.DecodingFloor != after.DecodingFloor)
            Put(batch, MetaKind.DecodingFloor, key, value, to => to.Double(after.DecodingFloor?.Position ?? 0).Double(after.DecodingFloor?.Version ?? 0));
        if (before?.Run != after.Run) Put(batch, MetaKind.Run, key, value, to => to.Bytes(after.Run is { } run ? ReplicaRun.Write(run) : []));
        if ((before?.EarlierRuns ?? []) != after.EarlierRuns)
            Put(batch, MetaKind.EarlierRuns, key, value, to => to.Bytes(ReplicaRun.Write(after.EarlierRuns.AsSpan())));
        WriteEach(batch, MetaKind.Settled, before?.Settled, after.Settled, origins, static (to, settled) => to.Double(settled.Through).Double(settled.Cursor).Double(settled.Aged));
        WriteEach(batch, MetaKind.Through, before?.Through, after.Through, origins, static (to, position) => to.Double(position));
        WriteEach(batch, MetaKind.Floor, before?.Floor, after.Floor, origins, static (to, position) => to.Double(position));
        WriteEach(batch, MetaKind.CopiedAt, before?.CopiedAt, after.CopiedAt, origins, static (to, position) => to.Double(position));
        WriteEach(batch, MetaKind.CopiedTo, before?.CopiedTo, after.CopiedTo, origins, static (to, copy) =>
            to.Double(copy.Start).Double(copy.Until).Number(copy.Round).Double(copy.Open ?? 0).Double(copy.SentAt).Number(copy.IsOwed ? 1 : 0));
        WriteEach(batch, MetaKind.Seen, before?.Seen, after.Seen, origins, static (to, position) => to.Double(position));
        WriteEach(batch, MetaKind.Cursor, before?.Cursors, after.Cursors, origins, static (to, position) => to.Double(position));
        WriteEach(batch, MetaKind.MessagesTo, before?.MessagesTo, after.MessagesTo, origins, static (to, reach) => to.Double(reach.After).Double(reach.Until));
        WriteEach(batch, MetaKind.RowsOwed, before?.RowsOwed, after.RowsOwed, origins, static (to, position) => to.Double(position));
        WriteEach(batch, MetaKind.Hub, before?.Hubs, after.Hubs, origins, WriteHub);
        WriteEach(batch, MetaKind.Confirmed, before?.Confirmed, after.Confirmed, origins, static (to, position) => to.Double(position));
        WriteEach(batch, MetaKind.SeenRuns, before?.SeenRuns, after.SeenRuns, origins, static (to, runs) => to.Bytes(ReplicaRun.Write(runs.AsSpan())));
        WriteEach(batch, MetaKind.ForkedAt, before?.ForkedAt, after.ForkedAt, origins, static (to, version) => to.Double(version));
        WriteEach(batch, MetaKind.PeerIncarnation, before?.PeerIncarnations, after.PeerIncarnations, origins, static (to, guid) => to.Guid(guid));
        WriteEach(batch, MetaKind.Taken, before?.Taken, after.Taken, origins, WriteFilter);
        WriteEach(batch, MetaKind.Covers, before?.Covers, after.Covers, origins, WriteFilter);
        WriteEach(batch, MetaKind.Parts, before?.Parts, after.Parts, origins, WriteParts);
        WriteEach(batch, MetaKind.Given, before?.Given, after.Given, origins, WriteFilter);
        WriteEach(batch, MetaKind.RowFilter, before?.RowFilters, after.RowFilters, origins, static (to, filter) => to.Text(filter.Text));
        WriteEach(batch, MetaKind.GivenWhole, before?.GivenWhole, after.GivenWhole, origins, WriteParts);
        WriteEach(batch, MetaKind.LeftOut, before?.LeftOut, after.LeftOut, origins, WriteNames);
        if (after.ReceiptsFrom is { } vector && !ReferenceEquals(before?.ReceiptsFrom, vector))
            Put(batch, MetaKind.ReceiptsFrom, key, value, to => WriteVector(to, vector));
        if (!ReferenceEquals(before?.CopiedCommits ?? [], after.CopiedCommits))
            Put(batch, MetaKind.CopiedCommits, key, value, to => WriteCopiedCommits(to, after.CopiedCommits));
        if (!ReferenceEquals(before?.RestartGaps ?? RestartGaps.None, after.RestartGaps))
            Put(batch, MetaKind.RestartGaps, key, value, to => WriteGaps(to, after.RestartGaps));
        if (!ReferenceEquals(before?.Copy, after.Copy)) WriteCopy(batch, after.Copy, key, value);
        if (!ReferenceEquals(before?.Rest, after.Rest)) WriteRest(batch, after.Rest, key, value);
        if (!ReferenceEquals(before?.Missing, after.Missing)) WriteMissing(batch, after.Missing, key, value);
        var losses = (after.LostUpTo, after.AcceptedLossUpTo, after.AcceptedDamageUpTo);
        if (losses == (before?.LostUpTo ?? 0, before?.AcceptedLossUpTo ?? 0, before?.AcceptedDamageUpTo ?? 0)) return;
        if (losses is (0, 0, 0)) batch.Delete(Family.Meta, [(byte)MetaKind.MayHaveLostRows]);
        else Put(batch, MetaKind.MayHaveLostRows, key, value, to => to.Double(after.LostUpTo).Double(after.AcceptedLossUpTo).Double(after.AcceptedDamageUpTo));
    }

    /// <summary>Whether the head was last written by an earlier version.</summary>
    public static bool IsOfEarlierVersion(IOrderedStore store)
    {
        var value = new ByteBuilder(16);
        return !store.TryGet(Family.Meta, [(byte)MetaKind.Head], value) || value.Length <= sizeof(double) + sizeof(uint);
    }

    /// <summary>Reads one entry of the meta family, if it is one of positions.</summary>
    public static ReplicationPositions Read(ReplicationPositions positions, MetaKind kind, int origin, ReadOnlySpan<byte> value, OriginTable origins)
    {
        var parser = new ByteParser(value);
        return kind switch
        {
            MetaKind.Head => positions with { Head = parser.Double() },
            MetaKind.Incarnation => positions with { Incarnation = parser.Guid() },
            MetaKind.HasHistory => positions with { HasHistory = parser.Byte() != 0 },
            MetaKind.SetBack => positions with { SetBackAt = SetBackFrom(parser.Double()) },
            MetaKind.Seeded => positions with { SeededAt = parser.Double() is > 0 and var seeded ? seeded : null },
            MetaKind.Since => positions with { Since = parser.Double() is > 0 and var since ? since : null },
            MetaKind.SettledTo => ReadSettledTo(positions, ref parser),
            MetaKind.TrimmedTo => positions with { TrimmedTo = parser.Double() },
            MetaKind.UnreportedPurges => positions with { UnreportedPurgesUpTo = parser.Double() },
            MetaKind.RecoveredAt => positions with { RecoveredAt = parser.Double() },
            MetaKind.DecodingFloor => positions with { DecodingFloor = new(parser.Double(), parser.Double()) },
            MetaKind.Settled => positions with { Settled = positions.Settled.SetItem(origins.Name(origin), new(parser.Double(), parser.Double(), parser.Double())) },
            MetaKind.Through => positions with { Through = positions.Through.SetItem(origins.Name(origin), parser.Double()) },
            MetaKind.Floor => positions with { Floor = positions.Floor.SetItem(origins.Name(origin), parser.Double()) },
            MetaKind.CopiedAt => positions with { CopiedAt = positions.CopiedAt.SetItem(origins.Name(origin), parser.Double()) },
            MetaKind.CopiedTo => positions with { CopiedTo = positions.CopiedTo.SetItem(origins.Name(origin), ReadGivenCopy(ref parser)) },
            MetaKind.Seen => positions with { Seen = positions.Seen.SetItem(origins.Name(origin), parser.Double()) },
            MetaKind.Cursor => positions with { Cursors = positions.Cursors.SetItem(origins.Name(origin), parser.Double()) },
            MetaKind.MessagesTo =>
                positions with { MessagesTo = positions.MessagesTo.SetItem(origins.Name(origin), (parser.Double(), parser.Double())) },
            MetaKind.RowsOwed => positions with { RowsOwed = positions.RowsOwed.SetItem(origins.Name(origin), parser.Double()) },
            MetaKind.Hub => positions with { Hubs = positions.Hubs.SetItem(origins.Name(origin), ReadHub(ref parser)) },
            MetaKind.Confirmed => positions with { Confirmed = positions.Confirmed.SetItem(origins.Name(origin), parser.Double()) },
            MetaKind.Run => positions with { Run = ReplicaRun.Read(value) },
            MetaKind.EarlierRuns => positions with { EarlierRuns = ReplicaRun.ReadAll(value) },
            MetaKind.SeenRuns => positions with { SeenRuns = positions.SeenRuns.SetItem(origins.Name(origin), ReplicaRun.ReadAll(value)) },
            MetaKind.ForkedAt => positions with { ForkedAt = positions.ForkedAt.SetItem(origins.Name(origin), parser.Double()) },
            MetaKind.PeerIncarnation => positions with { PeerIncarnations = positions.PeerIncarnations.SetItem(origins.Name(origin), parser.Guid()) },
            MetaKind.Taken => positions with { Taken = positions.Taken.SetItem(origins.Name(origin), ReadFilter(ref parser)) },
            MetaKind.Covers => positions with { Covers = positions.Covers.SetItem(origins.Name(origin), ReadFilter(ref parser)) },
            MetaKind.Parts => positions with { Parts = positions.Parts.SetItem(origins.Name(origin), ReadParts(ref parser)) },
            MetaKind.Given => positions with { Given = positions.Given.SetItem(origins.Name(origin), ReadFilter(ref parser)) },
            MetaKind.RowFilter =>
                positions with { RowFilters = positions.RowFilters.SetItem(origins.Name(origin), Edges.RowFilter.Parse(parser.Name())) },
            MetaKind.GivenWhole => positions with { GivenWhole = positions.GivenWhole.SetItem(origins.Name(origin), ReadParts(ref parser)) },
            MetaKind.LeftOut => positions with { LeftOut = positions.LeftOut.SetItem(origins.Name(origin), ReadNames(ref parser)) },
            MetaKind.ReceiptsFrom => positions with { ReceiptsFrom = ReadVector(ref parser) },
            MetaKind.CopiedCommits => positions with { CopiedCommits = ReadCopiedCommits(ref parser) },
            MetaKind.RestartGaps => positions with { RestartGaps = ReadGaps(ref parser) },
            MetaKind.MissingRows => positions with { Missing = ReadMissing(ref parser) },
            MetaKind.MayHaveLostRows => positions with
            {
                LostUpTo = parser.Double(),
                AcceptedLossUpTo = parser.Left > 0 ? parser.Double() : 0,
                AcceptedDamageUpTo = parser.Left > 0 ? parser.Double() : 0,
            },
            MetaKind.Copy => positions with { Copy = ReadCopy(ref parser) },
            MetaKind.Rest => positions with { Rest = new CopyRest(new NodeName(parser.Name()), parser.Double(), ReadVector(ref parser)) },
            _ => positions,
        };
    }

    /// <summary>An earlier release stores only the first version, and has folded without watermarks up to it.</summary>
    private static ReplicationPositions ReadSettledTo(ReplicationPositions positions, ref ByteParser parser)
    {
        var settledTo = parser.Double();
        return positions with { SettledTo = settledTo, WatermarksAfter = parser.Left > 0 ? parser.Double() : settledTo };
    }

    /// <summary>Every commit calls this for each type of entry. The rest stands apart, so that it is compiled anew only for types that change.</summary>
    private static void WriteEach<T>(
        IStoreBatch batch, MetaKind kind, ImmutableDictionary<NodeName, T>? before, ImmutableDictionary<NodeName, T> after, OriginTable origins,
        Action<ByteBuilder, T> write)
    {
        if (!ReferenceEquals(before, after)) WriteChanged(batch, kind, before, after, origins, write);
    }

    private static void WriteChanged<T>(
        IStoreBatch batch, MetaKind kind, ImmutableDictionary<NodeName, T>? before, ImmutableDictionary<NodeName, T> after, OriginTable origins,
        Action<ByteBuilder, T> write)
    {
        var (key, value) = _buffers ??= (new(16), new(64));
        var kept = 0;
        foreach (var (name, position) in after)
        {
            if (before is not null && before.TryGetValue(name, out var old))
            {
                kept++;
                if (EqualityComparer<T>.Default.Equals(old, position)) continue;
            }

            MetaKeys.Write(key.Clear(), kind, origins.Id(name));
            write(value.Clear(), position);
            MetaKeys.Put(batch, key.Written, value);
        }

        if (before is null || kept == before.Count) return;
        foreach (var name in before.Keys)
        {
            if (after.ContainsKey(name)) continue;
            MetaKeys.Write(key.Clear(), kind, origins.Id(name));
            batch.Delete(Family.Meta, key.Written);
        }
    }

    private static void WriteGaps(ByteBuilder to, RestartGaps gaps)
    {
        foreach (var (after, before) in gaps.Ranges) to.Double(after).Double(before);
    }

    private static RestartGaps ReadGaps(ref ByteParser parser)
    {
        var gaps = RestartGaps.None;
        while (parser.Left > 0) gaps = gaps.Add(parser.Double(), parser.Double());
        return gaps;
    }

    private static double StoredSetBack(ReplicationPositions positions) => positions.SetBackAt is 0 ? SetBackWhileEmpty : positions.SetBackAt ?? 0;

    private static double? SetBackFrom(double stored) => stored switch
    {
        SetBackWhileEmpty => 0,
        > 0 => stored,
        _ => null,
    };

    private static void Put(IStoreBatch batch, MetaKind kind, ByteBuilder key, ByteBuilder value, Action<ByteBuilder> write)
    {
        MetaKeys.Write(key.Clear(), kind);
        write(value.Clear());
        MetaKeys.Put(batch, key.Written, value);
    }

    private static void WriteCopy(IStoreBatch batch, CopyCursor? copy, ByteBuilder key, ByteBuilder value)
    {
        MetaKeys.Write(key.Clear(), MetaKind.Copy);
        if (copy is null)
        {
            batch.Delete(Family.Meta, key.Written);
            return;
        }

        value.Clear().Text(copy.Source.Value).Guid(copy.SourceIncarnation).Double(copy.StartPosition).Text(copy.Table?.Value);
        value.Number(copy.After.Length).Bytes(copy.After.Span).Number(copy.Rows).Number(copy.Bytes).Byte(copy.Merging ? (byte)1 : (byte)0);
        WriteVector(value, copy.Vector);
        WriteFilter(value, copy.Filter);
        value.Double(copy.Since ?? 0).Byte(copy.IsPartial ? (byte)1 : (byte)0).Number(copy.Covers.Count);
        foreach (var (origin, tables) in copy.Covers) WriteFilter(value.Text(origin.Value), tables);
        value.Byte((byte)copy.SourceLacks);
        MetaKeys.Put(batch, key.Written, value);
    }

    private static void WriteHub(ByteBuilder to, HubProgress hub)
    {
        to.Double(hub.Position).Number(hub.NeedsCopy ? 1 : 0);
        if (hub.CheckedLossUpTo > 0) to.Double(hub.CheckedLossUpTo);
    }

    private static HubProgress ReadHub(ref ByteParser parser) =>
        new(parser.Double(), parser.Number() != 0) { CheckedLossUpTo = parser.Left > 0 ? parser.Double() : 0 };

    private static void WriteCopiedCommits(ByteBuilder to, ImmutableDictionary<int, CopiedCommit> byTable)
    {
        foreach (var (table, copied) in byTable)
        {
            to.Number(table).Text(copied.Hub.Value).Double(copied.Commit).Byte(copied.LastKey is null ? (byte)0 : (byte)1);
            if (copied.LastKey is { } last) to.Number(last.Length).Bytes(last.Span);
        }
    }

    private static ImmutableDictionary<int, CopiedCommit> ReadCopiedCommits(ref ByteParser parser)
    {
        var byTable = ImmutableDictionary.CreateBuilder<int, CopiedCommit>();
        while (parser.Left > 0)
        {
            var (table, hub, commit) = ((int)parser.Number(), new NodeName(parser.Name()), parser.Double());
            RecordKey? last = parser.Byte() == 0 ? null : new RecordKey(parser.Bytes(parser.Number()).ToArray());
            byTable[table] = new CopiedCommit(hub, commit, last);
        }

        return byTable.ToImmutable();
    }

    private static GivenCopy ReadGivenCopy(ref ByteParser parser) =>
        new(parser.Double(), parser.Double(), (int)parser.Number(), parser.Double() is > 0 and var open ? open : null, parser.Double(), parser.Number() != 0);

    private static CopyCursor ReadCopy(ref ByteParser parser)
    {
        var source = new NodeName(parser.Name());
        var incarnation = parser.Guid();
        var start = parser.Double();
        var table = parser.Text();
        var after = new RecordKey(parser.Bytes(parser.Number()).ToArray());
        var rows = parser.Number();
        var bytes = parser.Number();
        var merging = parser.Byte() != 0;
        var vector = ReadVector(ref parser);
        return new CopyCursor(source, incarnation, vector, start, table is null ? null : new TableName(table), after, rows, bytes, merging)
        {
            Filter = ReadFilter(ref parser), Since = parser.Double() is > 0 and var since ? since : null, IsPartial = parser.Left > 0 && parser.Byte() != 0,
            Covers = ReadCovers(ref parser),
            SourceLacks = parser.Left > 0 ? (MissingCause)parser.Byte() : MissingCause.None,
        };
    }

    private static ImmutableDictionary<NodeName, TableFilter> ReadCovers(ref ByteParser parser)
    {
        var covers = ImmutableDictionary.CreateBuilder<NodeName, TableFilter>();
        for (var count = parser.Left > 0 ? parser.Count() : 0; count > 0; count--)
        {
            var origin = new NodeName(parser.Name());
            covers[origin] = ReadFilter(ref parser);
        }

        return covers.ToImmutable();
    }

    private static void WriteRest(IStoreBatch batch, CopyRest? rest, ByteBuilder key, ByteBuilder value)
    {
        MetaKeys.Write(key.Clear(), MetaKind.Rest);
        if (rest is null)
        {
            batch.Delete(Family.Meta, key.Written);
            return;
        }

        WriteVector(value.Clear().Text(rest.Source.Value).Double(rest.Head), rest.Vector);
        MetaKeys.Put(batch, key.Written, value);
    }

    private static void WriteMissing(IStoreBatch batch, MissingRows? missing, ByteBuilder key, ByteBuilder value)
    {
        MetaKeys.Write(key.Clear(), MetaKind.MissingRows);
        if (missing is null)
        {
            batch.Delete(Family.Meta, key.Written);
            return;
        }

        WriteFilter(value.Clear().Byte((byte)missing.Cause), missing.Tables);
        WriteNames(value.Double(missing.Since), missing.Merged);
        MetaKeys.Put(batch, key.Written, value);
    }

    private static MissingRows ReadMissing(ref ByteParser parser) =>
        new((MissingCause)parser.Byte(), ReadFilter(ref parser), parser.Double()) { Merged = ReadNames(ref parser) };

    public static void WriteVector(ByteBuilder to, ImmutableDictionary<NodeName, double> vector)
    {
        to.Number(vector.Count);
        foreach (var (origin, version) in vector) to.Text(origin.Value).Double(version);
    }

    public static ImmutableDictionary<NodeName, double> ReadVector(ref ByteParser parser)
    {
        var vector = ImmutableDictionary.CreateBuilder<NodeName, double>();
        for (var count = parser.Count(); count > 0; count--)
        {
            var origin = new NodeName(parser.Name());
            vector[origin] = parser.Double();
        }

        return vector.ToImmutable();
    }

    private static void WriteNames(ByteBuilder to, ImmutableHashSet<NodeName> names)
    {
        foreach (var name in names) to.Text(name.Value);
    }

    private static ImmutableHashSet<NodeName> ReadNames(ref ByteParser parser)
    {
        var names = ImmutableHashSet.CreateBuilder<NodeName>();
        while (parser.Left > 0) names.Add(new NodeName(parser.Name()));
        return names.ToImmutable();
    }

    private static void WriteParts(ByteBuilder to, ImmutableDictionary<TableName, double> parts)
    {
        to.Number(parts.Count);
        foreach (var (table, version) in parts) to.Text(table.Value).Double(version);
    }

    private static ImmutableDictionary<TableName, double> ReadParts(ref ByteParser parser)
    {
        var parts = ImmutableDictionary.CreateBuilder<TableName, double>();
        for (var count = parser.Count(); count > 0; count--)
        {
            var table = new TableName(parser.Name());
            parts[table] = parser.Double();
        }

        return parts.ToImmutable();
    }

    private static void WriteFilter(ByteBuilder to, TableFilter filter)
    {
        to.Byte(filter.ByDefault ? (byte)1 : (byte)0).Number(filter.Tables.Count);
        foreach (var table in filter.Tables) to.Text(table.Value);
    }

    private static TableFilter ReadFilter(ref ByteParser parser)
    {
        var byDefault = parser.Byte() != 0;
        var tables = ImmutableHashSet.CreateBuilder<TableName>();
        for (var count = parser.Count(); count > 0; count--) tables.Add(new TableName(parser.Name()));
        return new TableFilter(byDefault, tables.ToImmutable());
    }
}
