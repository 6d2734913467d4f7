using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Actors.Routing;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Sessions;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Dictionaries;

namespace Harper.Actors.Subscriptions;

/// <summary>Streams to a node of this system: rows as the changes that make them, and contents of blobs first, so that no record has to wait there.</summary>
internal sealed class StreamToOurs(SubscriptionSource source, SubscriptionWork work) : StreamDialect(source, work, batchesContents: true)
{
    private readonly IDatabaseHandle _database = source.Database;
    private readonly OutgoingChanges _changes = source.Changes;
    private readonly FilteredCopy? _filtered = work.Plan.Rows is { } rows
        ? new FilteredCopy(rows, source.Self) { FullCopyFor = work.Copy is { Only: null } ? source.Peer : null }
        : null;

    /// <summary>After which key the quarantine is read on; null once all of it was sent.</summary>
    private ReadOnlyMemory<byte>? _held = ReadOnlyMemory<byte>.Empty;

    /// <summary>The catalog under which the last stretch was written.</summary>
    private DatabaseCatalog _written = source.Database.Engine.Catalog;

    /// <summary>The catalog under which the last chunk of the copy was read.</summary>
    private DatabaseCatalog _copied = source.Database.Engine.Catalog;

    /// <summary>After which position an edge looks for rows that it has given away; null: it need not, or has done so.</summary>
    private double? _givenAfter = GivenAfter(work);

    /// <summary>Replaced whenever rows change without the log, as when a hub removes one from this edge. Null once the rows of the copy are read.</summary>
    private ImmutableDictionary<TableName, long>? _unlogged = source.Database.Engine.Counts.Unlogged;

    /// <summary>The last table of which the copy has sent a row, perhaps before it was interrupted.</summary>
    private TableName? _tableWithRows = work.Copy?.Start.Table;

    /// <summary>How far this node had purged when the copy began; null: the receiver deletes nothing because of this copy.</summary>
    private double? _purgedTo;

    public override bool SendsContentsFirst => true;

    public override bool StatesPositionsInData => false;

    public override bool Gathers => true;

    public override NodeName? Holder => Source.Peer;

    public override CopySource SourceOf(CopyPlan plan)
    {
        var (positions, catalog) = (_database.Engine.Positions, _database.Engine.Catalog);
        var copied = RoutedShare.Copied(plan.Filter, catalog);
        var rows = _database.Engine.Statistics.Rows.Where(table => LocalTables.MayPass(catalog, table.Key, copied)).Sum(table => table.Value);
        // The tombstones of node records are never purged.
        var purges = Source.Peer is { } peer && !_database.Name.IsSystem ? PurgeState.Of(positions, catalog, Source.Self, peer) : null;
        _purgedTo = purges is null || plan.Only is not null ? null : positions.SettledTo;
        return new CopySource(plan.Vector, positions.Floor, positions.Incarnation, rows)
        {
            Only = plan.Only,
            Lacks = plan.Lacks,
            Answers = plan.Answers,
            Purges = purges,
        };
    }

    /// <summary>The transactions that were set aside here go first, with the contents of their blobs (rule 24).</summary>
    public override bool ReadBeforeRows(IReadView view, CopyPlan plan)
    {
        var isResumed = plan.Start != CopyPlace.Beginning && !plan.Start.IsAfterSnapshot;
        if (!isResumed && _givenAfter is { } position) return ReadGivenAway(view, plan, position);
        if (_held is not { } after || !_changes.CarriesHeld) return false;
        var stretch = view.ReadHeld(after, Source.Settings.CopyChunkBytes);
        _held = stretch.Next;

        // The copy may have begun at another source, which had applied the changes that this node still defers.
        if (isResumed) stretch = stretch with { Transactions = stretch.Transactions.RemoveAll(held => held.Entry.ReleaseAt is null) };
        var copied = RoutedShare.Copied(plan.Filter, view.Catalog);

        // An edge gets the rows of a routed table from its replicas, and must lose its refused writes to those too.
        var supplied = RoutedShare.Copied(plan.Filter, view.Catalog, Source.Supplied?.In(view.Catalog).Keys);
        if (_filtered?.Refused(view, stretch, supplied).ToList() is [_, ..] refused) _changes.AppendFiltered(refused, null, view.Catalog, Output.Messages);
        AppendOneByOne(view, _filtered?.DeferredOf(Source.Peer, view, stretch, copied) ?? []);
        if (Work.Plan.Rows is { } rows) copied = copied.Without(rows.Limited(toEdge: rows.Edge != Source.Self));
        var ofPeer = stretch.Deferred?.Where(each => each.Entry.Transaction.Stamp.Origin == Source.Peer) ?? [];
        foreach (var held in stretch.Transactions.Concat(ofPeer))
        {
            var transaction = held.Entry.Transaction;
            var passing = transaction.Changes.RemoveAll(change =>
                change.Kind == ChangeKind.Message || !LocalTables.MayPass(view.Catalog, change.Table, copied));
            if ((passing.IsEmpty && !transaction.Changes.IsEmpty) || transaction.Stamp.Version <= plan.Since) continue;
            foreach (var piece in view.ReadBlobs(transaction.Stamp).Concat(view.ReadContents(transaction))) Output.Add(piece);
            _changes.AppendHeld(held with { Entry = held.Entry with { Transaction = transaction with { Changes = passing } } }, Output.Messages);
        }

        if (_held is null) return false;
        _changes.Flush(Output.Messages);
        return true;
    }

    /// <summary>A hub may remove a row from this edge before the copy has read it. The edge's writes to that row are then only in the log.</summary>
    public override bool ReadAfterRows(CopyPlan plan)
    {
        if (_unlogged is not null && _unlogged != _database.Engine.Counts.Unlogged) _givenAfter = GivenAfter(Work);
        _unlogged = null;

        // A resumed copy has not looked for such writes yet.
        if (_givenAfter is not { } position) return false;
        using var view = _database.OpenView();
        return ReadGivenAway(view, plan, position);
    }

    public override CopyChunkRead ChunkOf(IReadView view, CopyPlace place, CopyPlan plan)
    {
        var (tables, settings) = (RoutedShare.Copied(plan.Filter, view.Catalog, plan.Pages?.Tables.Union(plan.Pages.Local)), Source.Settings);
        if (plan.Lacks != MissingCause.None) tables = tables.Without(TableRenames.WithLostDeclaration(view.Catalog));
        ICopiedRows form = plan.Pages is null ? new RowsForOurs(view) : new RowsWithSums(new RowsForOurs(view), plan.Pages, Work.Plan.Rows);
        var chunk = CopyWalk.Next(
            view, place, tables, _filtered?.Over(form, view) ?? form, settings.CopyChunkRows, settings.CopyChunkBytes, plan.Since, plan.Pages);
        chunk = _filtered?.Bounded(chunk, place) ?? chunk;
        ThrowIfPurged();
        if (_changes.CarriesEmptyTables)
        {
            AnnounceDropped(view.Catalog, tables);
            AnnounceIfEmpty(chunk);
        }

        if (Work.Plan.Rows?.Edge == Source.Peer) Source.Supplied?.NoteCopied(chunk, view.Catalog);
        return chunk;
    }

    /// <summary>The end says how far the log has come meanwhile, which the receiver must reach before it holds whole transactions only (rule 23).</summary>
    public override void EndCopy(CopyPlan plan)
    {
        // The rows may show changes that are not in the log yet.
        var unsynced = _database.Engine.Unsynced;
        var end = unsynced ?? _database.Engine.Positions;
        AnnounceDeclared(_database.Engine.Catalog);

        // A table that was dropped during the copy did not come whole: a new map says so.
        if (_changes.Offer(Work.Plan.Filter, end, _database.Engine.Catalog)) _changes.AppendMap(Output.Messages);

        // Changes of originals come in no order that a vector could describe.
        var vector = end.Cursors.IsEmpty ? CopyRemainders.OfSource(end, Source.Self) : [];

        // A copy to this node may have moved its clock beyond the last entry meanwhile, and no stream would come that far.
        var reachable = Math.Max(plan.Then.After, _database.LogEnd);
        var head = unsynced is null && reachable < end.Head && _database.Engine.ReadLog(reachable, 1).Transactions.IsEmpty ? reachable : end.Head;
        Output.Add(new ControlFrame.CopyComplete(head, vector));
    }

    public override ImmutableDictionary<NodeName, double> Floor(ReplicationPositions positions) => SendingToOurs.Floor(positions, Source.Self);

    public override double? Write(in ReadStretch read, bool isWhole)
    {
        var (send, catalog) = (read.Selected.Send, _database.Engine.Catalog);
        if (!ReferenceEquals(catalog, _written)) AnnounceAttributes(catalog);
        if (!send.IsEmpty && _changes.Offer(Work.Plan.Filter, _database.Engine.Positions, catalog)) _changes.AppendMap(Output.Messages);
        foreach (var transaction in send)
        {
            AppendHeldBlobs(transaction);
            Output.Write(transaction, catalog, position: null);
            if (transaction.Changes is [var first, ..] && first.Change.Table == HiddenTables.Schema) AnnounceDeclared(catalog);
        }

        return null;
    }

    public override byte[] Position(double position) => ControlFrameCodec.Encode(new ControlFrame.SequenceIdUpdate(position));

    /// <summary>
    /// A peer learns new attributes from the changes that use them, but of a routed table it may get only their versions. So the names go first, or a session
    /// that has waited for such a version would miss them there.
    /// </summary>
    private void AnnounceAttributes(DatabaseCatalog catalog)
    {
        var grown = Core.Routing.RoutedShare.Grown(_written, catalog);

        // A peer that lacks a rename must hear of the next table of that name before it gets any of its rows.
        if (catalog.HasRenamedTables)
            grown = [.. grown, .. catalog.Tables.Values.Where(table => catalog.NameFreedAt(table) > 0 && _written?.Find(table.Name)?.Id != table.Id)];
        _written = catalog;
        if (grown.Count == 0) return;
        var tables = SchemaAnnouncement.Of(catalog, Work.Plan.Filter, withOptions: true).RemoveAll(table => !grown.Exists(each => each.Name == table.Table));
        var schema = new ControlFrame.DbSchema(tables, _database.Name);
        if (!tables.IsEmpty) Output.Add(Source.Supplied?.Announced(schema, catalog) ?? schema);
    }

    /// <summary>A peer takes the word on where the rows of a declared table lie only once it has the declaration, so that word follows it.</summary>
    private void AnnounceDeclared(DatabaseCatalog catalog)
    {
        if (catalog.Schema.Declared.IsEmpty) return;
        var tables = SchemaAnnouncement.Of(catalog, Work.Plan.Filter, withOptions: true).RemoveAll(table => table.Options is not { IsDeclared: true });
        if (tables.IsEmpty) return;
        var schema = new ControlFrame.DbSchema(tables, _database.Name);
        _changes.Flush(Output.Messages);
        Output.Add(Source.Supplied?.Announced(schema, catalog) ?? schema);
    }

    /// <summary>
    /// A rolled-back peer lacks deletes that it has acknowledged, and the copy no longer brings their tombstones. The start of the resumed copy reports
    /// the purge (rule 22). The peer acknowledges nothing while it copies, so this cannot repeat for long.
    /// </summary>
    private void ThrowIfPurged()
    {
        var positions = _database.Engine.Positions;
        if (positions.SettledTo > _purgedTo && PurgeState.HasAcknowledged(positions, Source.Peer!.Value))
            throw new StreamOutdatedException("tombstones were purged during the copy");
    }

    private void AnnounceDropped(DatabaseCatalog catalog, TableFilter tables)
    {
        if (ReferenceEquals(catalog, _copied)) return;
        foreach (var table in _copied.Tables.Values.Where(table => table.Declaration is null && catalog.Find(table.Name)?.Id != table.Id))
        {
            if (LocalTables.MayPass(_copied, table.Name, tables)) Output.Add(new ControlFrame.DroppedTable(table.Name));
        }

        _copied = catalog;
    }

    /// <summary>A copy also omits tables for other reasons, so the receiver cannot infer that one is empty (rule 22).</summary>
    private void AnnounceIfEmpty(CopyChunkRead chunk)
    {
        if (chunk is not { Table: { } table, Range: null, WantsPage: false }) return;
        if (!chunk.Changes.IsEmpty) _tableWithRows = table;
        if (table != _tableWithRows && chunk.Place?.Table != table) Output.Add(new ControlFrame.EmptyTable(table));
    }

    private static double? GivenAfter(SubscriptionWork work) => work is { Plan.OnlyOrigin: not null, Copy.Only: null } ? work.Plan.OwnStart : null;

    private bool ReadGivenAway(IReadView view, CopyPlan plan, double after)
    {
        var stretch = _database.ReadLog(after, Source.Settings.StretchBytes);
        _givenAfter = stretch.Transactions.IsEmpty || stretch.ReadThrough >= plan.StartPosition ? null : stretch.ReadThrough;

        var (atPeerAfter, atPeerUpTo) = plan.Then.OwnAtPeer;
        _filtered!.Released.Read(stretch);
        var unsent = _filtered.GivenAway(view, stretch, plan.Filter).Where(each => each.Stamp.Version <= atPeerAfter || each.Stamp.Version > atPeerUpTo);
        AppendOneByOne(view, unsent);
        _changes.Flush(Output.Messages);
        return true;
    }

    /// <summary>Each change goes by itself, because the hub judges it by the row that the one before has left.</summary>
    private void AppendOneByOne(IReadView view, IEnumerable<(LoggedChange Logged, Stamp Stamp)> changes)
    {
        foreach (var each in changes)
        {
            foreach (var piece in view.ReadContents(new Transaction(each.Stamp, null, [each.Logged.Change]))) Output.Add(piece);
            _changes.AppendFiltered([each], null, view.Catalog, Output.Messages);
        }
    }

    private void AppendHeldBlobs(LoggedTransaction transaction)
    {
        if (!_changes.CarriesHeld || !transaction.Changes.Any(static change => change.Held == HeldKind.Blobs)) return;
        using var view = _database.OpenView();
        foreach (var piece in view.ReadBlobs(transaction.Stamp)) Output.Add(piece);
    }
}
