using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Jobs;
using Harper.Actors.Operations;
using Harper.Core.Buckets;
using Harper.Core.Commit;
using Harper.Core.Constraints;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Storage;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Buckets;

/// <summary>
/// Writes the records of a rebuilt table into the running cluster, as a client would. A record counts if it met the condition then, or meets it now. Records
/// that are equal are not written, so an undo that was cut off can be run again. All records are checked before the first is written.
/// </summary>
/// <param name="past">The rebuilt database, without the records that have expired by now.</param>
/// <param name="unexpired">The same with those that had not expired at its moment.</param>
internal sealed class TableUndo(
    UndoArguments undo, IReadView past, IReadView unexpired, DataAccess data, Caller caller, IJobProgress progress, CancellationToken cancellation)
{
    private const int MostRecords = 500, MostBytes = 4 << 20;

    private readonly TableDefinition _table = FindSource(undo, past.Catalog, data.Databases.Find(undo.Database)?.Engine.Catalog)
        ?? throw OperationError.NotFound($"There was no table '{undo.Database}.{undo.Table}' at {MomentPlan.Text(undo.Until)}");

    private TableDefinition? _target;
    private TableLineage _lineage = new(IsMadeAnew: false, double.PositiveInfinity);
    private UndoCheck? _check;
    private IExpressions _defaults = NoExpressions.Instance;

    /// <summary>Null: the undo creates its target, which then has the past columns.</summary>
    private ColumnHistory? _columns;

    public UndoTally Tally { get; private set; } = new(undo with { IsPreview = true });

    /// <inheritdoc cref="ColumnHistory.Table"/>
    private TableDefinition Renamed => _columns?.Table ?? _table;

    /// <summary>What the operator should know beside the tally.</summary>
    public IEnumerable<string> Notes()
    {
        if (_table.Name != undo.Table) yield return $"The table was named '{_table.Name}' at that moment";
        if (_lineage.IsMadeAnew) yield return "The table was made anew after that moment, so one key may name two different records";
        foreach (var note in _columns?.Notes ?? []) yield return note;
        if (_check?.TakenValue is { } taken) yield return taken;
    }

    /// <param name="own">The table as this node had it at the moment; null: it had none.</param>
    /// <param name="sharedUntil">See <see cref="TableLineage"/>.</param>
    public async Task RunAsync(IDatabaseDirectory databases, RestoreWish here, TableDefinition? own, double sharedUntil)
    {
        _target = databases.Find(undo.Database)?.Engine.Catalog.Find(undo.Target);
        var now = databases.Find(undo.Database)?.Engine.Catalog.FindInLog(undo.Table);
        if (_target is not null && undo.Into is null)
        {
            var database = databases.Require(undo.Database, 404);
            _lineage = new TableLineage(TableLineage.WasMadeAnew(_table, own, _target), sharedUntil);
            _columns = new ColumnHistory(_table, _target, _lineage.IsMadeAnew);
            if (_target.Declaration is not null)
                _defaults = database.Engine.Dialect?.Open(undo.Database, database.Engine.Catalog.Schema, database.Now) ?? _defaults;
        }

        var (existed, condition) = (_target is not null, ConditionOf());
        if (_target is not null && (undo.Into is not null || _target.PrimaryKey != Renamed.PrimaryKey))
            throw new OperationError(409, $"Another table '{undo.Target}' exists: name a new one with 'into'");
        if (!existed && undo.Into is null && _table.Declaration is not null)
            throw new OperationError(409, $"SQL had made '{undo.Table}', and an undo would make it without its constraints: run its CREATE TABLE first");

        // An undo of some records puts no rules on all the others.
        var lacking = existed && condition is null ? LackingAttributes(_target!) : [];
        Tally.Attributes = lacking.ConvertAll(attribute => attribute.Name);
        Tally.ShowsRecords = _table.Allows(TableFeature.ForeignBucket) && now?.Allows(TableFeature.ForeignBucket) != false;
        if (_target is not null)
        {
            _check = new UndoCheck(Renamed, _target with { Attributes = [.. _target.Attributes, .. lacking] }, Tally.ShowsRecords);
            await data.CatchUpAsync(undo.Database, undo.Target, cancellation).ConfigureAwait(false);
        }

        if (existed || undo.IsPreview) await CheckAsync(BatchesAsync(condition, here, existed), existed).ConfigureAwait(false);
        if (undo.IsPreview) return;
        if ((_target ?? _table).Replicate != false) data.RequirePeers(undo.Database, undo.Target);

        Tally = new UndoTally(undo) { Attributes = Tally.Attributes, ShowsRecords = Tally.ShowsRecords };
        if (existed) await MakeAttributesAgainAsync(databases.Require(undo.Database, 404), lacking).ConfigureAwait(false);
        else _target = await CreateAsync(databases, now).ConfigureAwait(false);
        await WriteAsync(BatchesAsync(condition, here, existed), existed).ConfigureAwait(false);
    }

    /// <summary>A table gets back its own rows. A copy goes by the name at the moment, so that a table which has lost its name can be recovered.</summary>
    private static TableDefinition? FindSource(UndoArguments undo, DatabaseCatalog then, DatabaseCatalog? now)
    {
        var (byName, byIdentity) = (then.Find(undo.Table), TableLineage.FindIn(then, now?.Find(undo.Table)));
        if (undo.Into is not null) return byName ?? byIdentity;
        if (byIdentity is null && TableLineage.FindIn(now, byName) is { } renamed)
            throw new OperationError(409, $"Table '{undo.Table}' was renamed to '{renamed.Name}' after that moment: undo that table, or use 'into'");
        return byIdentity ?? byName;
    }

    private static (RecordKey Key, int Bytes) Named(VisibleRecord record) => (new RecordKey(record.Key.Span.ToArray()), record.Record.Values.Length);

    private static EncodedRecord Owned(VisibleRecord record) => record.Record with { Values = record.Record.Values.ToArray() };

    private SearchCondition? ConditionOf()
    {
        if (undo.Search is not { } search) return null;
        var both = Renamed with { Attributes = [.. Renamed.Attributes.UnionBy(_target?.Attributes ?? [], attribute => attribute.Name)] };
        if (ConditionParser.Attributes(search).FirstOrDefault(name => _table.Derived.Items.Any(derived => derived.Name == name)) is { } computed)
            throw OperationError.Bad($"The conditions of an undo can name only stored attributes, and '{computed}' is none");
        return SearchBinding.Query(search, both).Condition;
    }

    private async Task<TableDefinition?> CreateAsync(IDatabaseDirectory databases, TableDefinition? now)
    {
        var (database, _) = await databases.CreateAsync(undo.Database).ConfigureAwait(false);
        var indexes = _table.Indexes.Where(index => index.IsOwn).Select(index => new SchemaEdit.WantIndex(undo.Target, index, IsWanted: true));
        await CommitAsync(database, new CommitRequest.Schema([new SchemaEdit.CreateTable(BucketRules.Like(_table, now, undo.Target)), .. indexes]))
            .ConfigureAwait(false);
        return database.Engine.Catalog.Find(undo.Target);
    }

    /// <summary>An attribute without rules comes back with the records of a table that learns from them.</summary>
    private List<AttributeDefinition> LackingAttributes(TableDefinition target) =>
    [
        .. Renamed.Attributes.Where(attribute => !attribute.IsWriteTime
            && target.Find(attribute.Name) is null && target.Derived.Find(attribute.Name) is null
            && (target.SchemaDefined || attribute is { Type: not null } or { IsUnique: true } or { Nullable: false })),
    ];

    private async Task MakeAttributesAgainAsync(IDatabaseHandle database, List<AttributeDefinition> lacking)
    {
        if (lacking.Count == 0) return;
        var edits = lacking.Select(attribute => new SchemaEdit.CreateAttribute(undo.Target, attribute.Name) { Rules = attribute });
        await CommitAsync(database, new CommitRequest.Schema([.. edits])).ConfigureAwait(false);
        _target = database.Engine.Catalog.Find(undo.Target);
    }

    private static async Task CommitAsync(IDatabaseHandle database, CommitRequest request)
    {
        if (await database.CommitAsync(request).ConfigureAwait(false) is CommitResult.Rejected refused) throw new OperationError(409, refused.Message);
    }

    private EncodedRecord Read(VisibleRecord then) => _columns?.Read(then.Record) ?? then.Record;

    private IEnumerable<(RecordKey Key, int Bytes)> Then(SearchCondition? condition)
    {
        using var records = past.Scan(_table);
        while (records.MoveNext())
            if (condition?.Matches(Read(records.Current)) != false) yield return Named(records.Current);
    }

    private async IAsyncEnumerable<VisibleRecord> NowAsync()
    {
        using var session = data.Open(caller);
        using var records = session.Search(session.Table(undo.Database, undo.Target, Grants.Read), new SearchQuery(null), cancellation);
        while (await records.MoveNextAsync().ConfigureAwait(false)) yield return records.Current;
    }

    private IAsyncEnumerable<(RecordKey Key, int Bytes)> OnlyNowAsync(SearchCondition? condition, RestoreWish here) => NowAsync()
        .Where(now => condition?.Matches(now.Record) != false && BucketRules.IsInReach(_table, now, here))
        .Where(now => !past.TryRead(_table, now.Key, out var then) || condition?.Matches(Read(then)) == false)
        .Select(Named);

    /// <summary>Newer records go first, because one may have taken the unique value of a record that comes back.</summary>
    private IAsyncEnumerable<List<KeyName>> BatchesAsync(SearchCondition? condition, RestoreWish here, bool exists) =>
        (exists ? BatchesAsync(OnlyNowAsync(condition, here)) : AsyncEnumerable.Empty<List<KeyName>>())
        .Concat(BatchesAsync(Then(condition).ToAsyncEnumerable()));

    private static async IAsyncEnumerable<List<KeyName>> BatchesAsync(IAsyncEnumerable<(RecordKey Key, int Bytes)> records)
    {
        var (keys, bytes) = (new List<KeyName>(), 0L);
        await foreach (var (key, length) in records.ConfigureAwait(false))
        {
            keys.Add(new KeyName(key));
            if ((bytes += length) < MostBytes && keys.Count < MostRecords) continue;
            yield return keys;
            (keys, bytes) = ([], 0);
        }

        if (keys.Count > 0) yield return keys;
    }

    /// <summary>Goes through the whole undo without a write. This is all that a preview does.</summary>
    private async Task CheckAsync(IAsyncEnumerable<List<KeyName>> batches, bool exists)
    {
        await foreach (var keys in batches.ConfigureAwait(false))
        {
            var changes = await CompareAsync(keys, exists).ConfigureAwait(false);
            foreach (var change in changes.Where(change => change.Writes)) _check?.NoteWrite(change.Key, change.Then);
            Count(changes);
        }

        if (_check is null) return;
        if (_check.BrokenRule is { } broken) throw new OperationError(409, broken);
        if (_check.ComparesValues)
            await foreach (var record in NowAsync().ConfigureAwait(false)) _check.NoteStaying(record);
        if (_check.TakenValue is { } taken && !undo.IsPreview) throw new OperationError(409, taken);
    }

    /// <summary>A write can fail although it was checked: a node goes away, the disk fills up, or a client or a deployment comes between.</summary>
    private async Task WriteAsync(IAsyncEnumerable<List<KeyName>> batches, bool exists)
    {
        List<KeyName> open = [];
        try
        {
            await foreach (var keys in batches.ConfigureAwait(false))
            {
                try
                {
                    await WriteAsync(open = keys, exists).ConfigureAwait(false);
                }
                catch (OperationError refused) when (refused.Status < 500 && keys.Count > 1)
                {
                    // Only single writes show which record it is.
                    foreach (var key in keys) await WriteAsync(open = [key], exists: true).ConfigureAwait(false);
                }

                open = [];
            }
        }
        catch (Exception failure) when (failure is OperationError or OperationCanceledException or IOException or StoreException)
        {
            var place = open is [var first, ..] ? $" at the {UndoCheck.NameOf(first.Key, Tally.ShowsRecords)}" : "";
            var unsure = open.Count > 0 && failure is not OperationError { Status: < 500 } ? $", and perhaps some of the {open.Count} from there on" : "";
            throw new OperationError(409, $"The undo stopped{place}: {failure.Message.TrimEnd('.')}. {Tally.Written} records were written{unsure}. "
                + (undo.Into is { } into ? $"Remove the cause, drop the table '{into}', and run the undo again"
                    : "Remove the cause and run the same undo again, which leaves out what is done"));
        }
    }

    private async Task WriteAsync(List<KeyName> keys, bool exists)
    {
        var changes = await CompareAsync(keys, exists).ConfigureAwait(false);
        using var session = data.Open(caller);
        var access = session.Table(undo.Database, undo.Target, Grants.All);
        var records = new PastRecords(Renamed, access.Definition);
        try
        {
            foreach (var change in changes.Where(change => change.Writes))
            {
                session.WritesTo(access).MaySplit = true;

                // An undo writes what the table had and nothing else: it fills no default, and no foreign key acts on another table.
                session.WritesTo(access).Source = WriteSource.Complete;
                if (change.Then is { } then) await PutAsync(session, access, records, then).ConfigureAwait(false);
                else session.Delete(access, new KeyName(change.Key));
            }

            await session.CommitAsync(cancellation: cancellation).ConfigureAwait(false);
        }
        finally
        {
            session.Discard();
        }

        Count(changes);
    }

    private async Task<List<RecordChange>> CompareAsync(List<KeyName> keys, bool exists)
    {
        await Task.Yield();
        cancellation.ThrowIfCancellationRequested();
        var present = exists ? await FindAsync(keys).ConfigureAwait(false) : [];
        return keys.ConvertAll(name => ChangeOf(name.Key, present.GetValueOrDefault(name.Key)));
    }

    private RecordChange ChangeOf(RecordKey key, VisibleRecord? now)
    {
        var found = past.TryRead(_table, key, out var record) ? record : now is null ? null : Renewed(key);
        if (found is not { } then) return new(undo.DeletesNewer ? UndoTally.Deleted : UndoTally.Kept, key, null, now);
        var values = Owned(then);
        var fitted = now is null ? _columns?.Restore(values, _defaults) : _columns?.Revert(values, now.Value.Record);
        then = then with { Key = key, Record = fitted ?? values };
        if (now is not { } present) return new(UndoTally.Restored, key, then, null);
        if (IsSame(then, present)) return new(UndoTally.Unchanged, key, then, now);

        // An earlier undo has given a record the time of its creation back.
        var isAnother = _lineage.MayBeAnother(present) && !(CreationOf(Renamed, then) is { } created && created == CreationOf(_target!, present));
        return new(isAnother && !undo.DeletesNewer ? UndoTally.Conflicting : UndoTally.Reverted, key, then, now) { IsAnother = isAnother };
    }

    private void Count(List<RecordChange> changes)
    {
        foreach (var change in changes) Tally.Count(change.Kind, change.Key, change.Then, change.Now);
        Tally.Replaced += changes.Count(change => change is { IsAnother: true, Writes: true });
        progress.Report(Tally.Message);
    }

    /// <summary>A record that its table would have let expire by now, had later writes not kept it alive.</summary>
    private VisibleRecord? Renewed(RecordKey key) =>
        unexpired.TryRead(_table, key, out var record) && past.ReadRow(_table, key)?.ExpirySource != ExpirySource.Field && OwnTime(record) is null
            ? record : null;

    private async Task<Dictionary<RecordKey, VisibleRecord?>> FindAsync(List<KeyName> keys)
    {
        using var session = data.Open(caller);
        var (access, found) = (session.Table(undo.Database, undo.Target, Grants.Read), new Dictionary<RecordKey, VisibleRecord?>());
        using var records = session.Find(access, keys);
        for (var left = keys.Count; left > 0; left--)
            if (await records.NextAsync(cancellation).ConfigureAwait(false) is { } record) Keep(Named(record).Key, record);
        return found;

        void Keep(RecordKey key, VisibleRecord record) => found[key] = record with { Key = key, Record = Owned(record) };
    }

    private static double? CreationOf(TableDefinition table, VisibleRecord record)
    {
        var created = table.Attributes.FirstOrDefault(attribute => attribute.Assigned == AssignedTime.Created)?.Name ?? CreateTableArguments.CreatedTime;
        return RecordReader.TryFind(record.Record, created, out var value) ? ExpiryRule.TimeIn(value) : null;
    }

    private bool IsSame(VisibleRecord then, VisibleRecord now) =>
        RecordTag.Of(then.Record, PastRecords.WrittenOf(Renamed, then.Record)) == RecordTag.Of(now.Record, PastRecords.WrittenOf(_target!, now.Record))
        && (CreationOf(_target!, now) is not { } created || CreationOf(Renamed, then) is not { } former || created == former
            || BlobValue.Files(then.Record) is not null)
        && (now.ExpiresAt == then.ExpiresAt || (OwnTime(then) is null && now.ExpiresAt == now.Version + (_target!.ExpirationSeconds * 1000)));

    /// <summary>Null: the table or a field gives the time of expiry, so it must move with later writes.</summary>
    private double? OwnTime(VisibleRecord then) => past.ReadRow(_table, Named(then).Key)?.ExpirySource switch
    {
        ExpirySource.Own => then.ExpiresAt,
        ExpirySource.Field => ExpiryRule.Of(_target!).Field is null ? then.ExpiresAt : null,

        // Originals and version 0.1.0 do not say that a time is the write's own, but the table gives no time outside this span.
        _ => then.ExpiresAt - (_target!.ExpirationSeconds * 1000) is { } written && written >= then.Version - 1 && written <= undo.Until + 1
            ? null : then.ExpiresAt,
    };

    private async Task PutAsync(DataSession session, TableAccess access, PastRecords records, VisibleRecord record)
    {
        var files = BlobValue.Files(record.Record);
        if (files is null && !records.HasFormerValues(record.Record) && TryPutAsClient(session, access, records, record)) return;

        // No client can send a stored content, a value of a former type, or a record that its table only tolerates. These go to the writer as they were.
        if (records.ObjectionTo(record) is { } objection) throw OperationError.Bad(objection);
        foreach (var piece in (files ?? []).SelectMany(past.ReadPieces))
            await CommitAsync(access.Database, CommitRequest.LooseBlob.Restored(piece)).ConfigureAwait(false);
        var kept = record.Record.Shape.Names.Where(name => PastRecords.IsDropped(Renamed, name))
            .Aggregate(record.Record, (value, name) => RecordBuilder.Without(value, name, new ShapeCache(4)));
        session.WritesTo(access).Add(new LocalWrite(undo.Target, record.Key, WriteMode.Put, kept, ExpiresAt: OwnTime(record)));
    }

    private bool TryPutAsClient(DataSession session, TableAccess access, PastRecords records, VisibleRecord record)
    {
        try
        {
            session.Write(access, WriteMode.Put, new KeyName(record.Key), records.JsonOf(record.Record));
        }
        catch (OperationError refused) when (refused.Status == 400)
        {
            return false;
        }

        if (OwnTime(record) is { } expires) session.ExpireLastWrite(access, expires);
        if (CreationOf(Renamed, record) is { } time) session.WritesTo(access).KeepCreation(session.WritesTo(access).Count - 1, time);
        return true;
    }

    /// <param name="Kind">One of the words of <see cref="UndoTally"/>.</param>
    private sealed record RecordChange(string Kind, RecordKey Key, VisibleRecord? Then, VisibleRecord? Now)
    {
        /// <summary>The two records may have only their key in common.</summary>
        public bool IsAnother { get; init; }

        public bool Writes => Kind is UndoTally.Restored or UndoTally.Reverted or UndoTally.Deleted;
    }
}
