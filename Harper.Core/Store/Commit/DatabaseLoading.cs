using System.Collections.Immutable;
using Harper.Core.Positions;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Reads the stored definitions and positions when a database is opened, or makes a new database in an empty store.</summary>
internal static class DatabaseLoading
{
    public static void Load(DatabaseState state)
    {
        using var cursor = state.Store.Cursor(Family.Meta);
        cursor.Seek([]);
        if (!cursor.Valid)
        {
            MakeNew(state);
            return;
        }

        // Entries come in the order in which they need each other: tables and origins before the entries that refer to them.
        var unreadable = new List<(MetaKind Kind, int First)>();
        for (; cursor.Valid; cursor.Next()) Take(state, cursor.Key, cursor.Value, unreadable);
        foreach (var table in state.ById.Values) Place(state, table);
        SchemaFollowing.Load(state);
        LoadQuarantine(state);
        SumDates.Load(state);
        state.Surveys.Load(state);
        state.Blobs.Load();
        state.Journal = Journal.RowJournal.ReadMark(state.Store, state.Positions.Head);
        if (PositionsStore.IsOfEarlierVersion(state.Store)) Upgrade(state);
        state.UnreadablePositions = unreadable.Count;
        PositionMending.Mend(state, unreadable);
        RowRecount.Mend(state, unreadable);
        state.Positions = SetBack.AfterRestart(state.Positions, state.Self) with
        {
            Skipped = (state.Positions.Head, null), UnorderedTo = state.Positions.Head, CopiedUpTo = OriginalCopies.Runs(state.Positions) ? double.PositiveInfinity : 0,
        };
        if (state.Positions.Incarnation != Guid.Empty) return;

        // The incarnation could not be read. With a new one, all vectors that peers hold of this database are void (rule 17).
        using var batch = state.Store.CreateBatch();
        var positions = state.Positions with { Incarnation = state.NewGuid() };
        PositionsStore.Write(batch, state.Positions, positions, state.Origins);
        state.Store.Write(batch, sync: true);
        state.Positions = positions;
    }

    /// <summary>Makes up for what an earlier version did not keep. The first commit stores the result.</summary>
    private static void Upgrade(DatabaseState state)
    {
        state.Positions = state.Positions with { ReceiptsFrom = null };
        if (!state.Blobs.Any) return;
        foreach (var table in state.Tables.Values) state.Blobs.References.CountMissed(table);
    }

    private static void MakeNew(DatabaseState state)
    {
        state.Positions = new ReplicationPositions { Incarnation = state.NewGuid(), Head = 0, ReceiptsFrom = [] };
        using var batch = state.Store.CreateBatch();
        GroupSealing.WriteFormat(batch);
        PositionsStore.Write(batch, null, state.Positions, state.Origins);
        state.Store.Write(batch, sync: true);
    }

    private static void Take(DatabaseState state, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored, List<(MetaKind Kind, int First)> unreadable)
    {
        var kind = MetaKeys.Kind(key);
        var first = MetaKeys.First(key);
        if (kind is MetaKind.Survey or MetaKind.SequenceRanges) return;
        if (kind == MetaKind.IndexBuilds)
        {
            IndexBuilds.Load(state, key, stored);
            return;
        }

        if (!MetaKeys.TryOpen(key, stored, out var value))
        {
            // When a position is lost, data is fetched again. When a definition is lost, no data can be read.
            if (kind is MetaKind.Format or MetaKind.Table or MetaKind.Origin or MetaKind.Shape)
                throw new StoreException(StoreFault.Corrupt, $"an entry of database '{state.Name}' ({kind} {first}) is not what was written");
            if (kind is not (MetaKind.Disguised or MetaKind.FormerValues)) unreadable.Add((kind, first));
            return;
        }

        var parser = new ByteParser(value);
        switch (kind)
        {
            case MetaKind.Format:
                var format = state.Format = parser.Byte();
                if (format is >= MetaKeys.Format and <= MetaKeys.LatestFormat) break;
                throw new StoreException(StoreFault.UnknownFormat,
                    $"database '{state.Name}' was written in format {format}; this program reads format {MetaKeys.Format} to {MetaKeys.LatestFormat}");
            case MetaKind.Table:
                state.ById[first] = new TableState(TableCodec.Read(first, value), state.Origins).WatchedIn(state);
                state.LastTableId = Math.Max(state.LastTableId, first);
                break;
            case MetaKind.Origin:
                state.Origins.Load(first, new(parser.Name()));
                break;
            case MetaKind.Shape:
                LoadShape(state, first, MetaKeys.Second(key), ref parser);
                break;
            case MetaKind.RowCount:
                if (!state.ById.TryGetValue(first, out var table)) break;
                table.Rows = parser.Number();
                table.KeyMarks.Read(ref parser);
                break;
            case MetaKind.Disguised:
                state.ById.GetValueOrDefault(first)?.Keeping.Disguised.Load(value);
                break;
            case MetaKind.FormerValues:
                state.ById.GetValueOrDefault(first)?.FormerValues?.Load(value);
                break;
            case MetaKind.LogBytes:
                state.LogBytes = parser.Number();
                state.IndexMark = parser.Left > 0 ? parser.Guid() : null;
                state.Surveys.Mark = parser.Left > 0 ? parser.Guid() : null;
                break;
            default:
                state.Positions = PositionsStore.Read(state.Positions, kind, first, value, state.Origins);
                break;
        }
    }

    private static void LoadShape(DatabaseState state, int table, int id, ref ByteParser parser)
    {
        if (!state.ById.TryGetValue(table, out var owner)) return;
        var count = parser.Count();
        var names = ImmutableArray.CreateBuilder<string>(count);
        for (var i = 0; i < count; i++) names.Add(string.Intern(parser.Name()));
        owner.StoredShapes.Load(id, new Shape(names.MoveToImmutable()));
    }

    private static void Place(DatabaseState state, TableState table)
    {
        if (table.Definition.Declaration?.Life.Stage is { } stage) state.Dropped[new(stage)] = table;
        state.LastRenameAt = Math.Max(state.LastRenameAt, table.Definition.RenamedAt);
        table.WrittenTo = state.Positions.Head;
        if (!table.IsDropped)
        {
            state.Tables.Add(table.Name, table);
            table.FormerValues?.Open();
            state.NewestTable = Math.Max(state.NewestTable, table.Definition.Born);
            state.Dropped.Remove(table.Name);
        }
        else if (!state.Tables.ContainsKey(table.Name) && (!state.Dropped.TryGetValue(table.Name, out var other) || IsDroppedAfter(other)))
            state.Dropped[table.Name] = table;

        // A renamed table may be older than the one whose name it took.
        bool IsDroppedAfter(TableState earlier) => table.Definition.RenamedAt + earlier.Definition.RenamedAt > 0
            ? earlier.Definition.DroppedUpTo < table.Definition.DroppedUpTo
            : earlier.Id < table.Id;
    }

    private static void LoadQuarantine(DatabaseState state)
    {
        using var cursor = state.Store.Cursor(Family.Quarantine);
        var heldBack = state.Positions.HeldBack;
        var hasDeferredRows = false;
        for (cursor.Seek([]); cursor.Valid; cursor.Next())
        {
            if (HeldBlobCodec.IsPiece(cursor.Key))
            {
                state.Quarantine = state.Quarantine with { Bytes = state.Quarantine.Bytes + cursor.Value.Length };
                continue;
            }

            var releaseAt = QuarantineCodec.ReadReleaseAt(cursor.Value);
            var figures = state.Quarantine;
            state.Quarantine = new QuarantineFigures(figures.Transactions + 1, figures.Bytes + cursor.Value.Length, Math.Min(figures.NextRelease, releaseAt));
            if (QuarantineResolution.WaitsForBlobs(cursor.Value)) state.Quarantine = state.Quarantine with { NextRelease = 0 };
            if (double.IsPositiveInfinity(releaseAt)) continue;
            var stored = QuarantineCodec.Read(cursor.Value);
            var origin = stored.Entry.Transaction.Stamp.Origin;
            hasDeferredRows |= stored.Copied;
            if (double.IsNaN(stored.Previous)) state.Positions = state.Positions.WithDeferredCopy(stored.Entry.Transaction.Stamp);
            else if (!heldBack.ContainsKey(origin)) heldBack = heldBack.SetItem(origin, stored.Previous);
        }

        state.Positions = state.Positions with { HeldBack = heldBack };
        if (hasDeferredRows) state.Positions = DeferredRows.OnOpen(state.Positions);
    }
}
