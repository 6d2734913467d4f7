using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Jobs;
using Harper.Actors.Operations;
using Harper.Core.Buckets;
using Harper.Core.Commit;
using Harper.Core.Conflicts;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Buckets;

/// <summary>
/// Writes the records of a rebuilt table into the running cluster, as a client would. A record counts if it met the condition then, or meets it now. Records
/// that are equal are not written, so an undo that was cut off can be run again.
/// </summary>
/// <param name="past">The rebuilt database, without the records that have expired by now.</param>
/// <param name="unexpired">The same with those that had not expired at its moment.</param>
internal sealed class TableUndo(
    UndoArguments undo, IReadView past, IReadView unexpired, DataAccess data, Caller caller, IJobProgress progress, CancellationToken cancellation)
{
    private const int MostRecords = 500, MostBytes = 4 << 20;

    private readonly TableDefinition _table = past.Catalog.Find(undo.Table)
        ?? throw OperationError.NotFound($"There was no table '{undo.Database}.{undo.Table}' at {MomentPlan.Text(undo.Until)}");

    private TableDefinition? _target;

    public UndoTally Tally { get; } = new(undo);

    /// <summary>What a preview could not check.</summary>
    public IEnumerable<string> Notes()
    {
        if (!undo.IsPreview || _target is null) yield break;
        if (Tally.Attributes.Count > 0) yield return "The records were not checked against the schema, because it lacks attributes that the undo makes again";
        if (_target.HasUnique)
        {
            yield return "Only the undo itself finds out whether another record has taken a unique value of "
                + string.Join(", ", _target.Attributes.Where(attribute => attribute.IsUnique).Select(attribute => attribute.Name));
        }
    }

    public async Task RunAsync(IDatabaseDirectory databases, RestoreWish here)
    {
        _target = databases.Find(undo.Database)?.Engine.Catalog.Find(undo.Target);
        var now = databases.Find(undo.Database)?.Engine.Catalog.FindInLog(undo.Table);
        var (existed, condition) = (_target is not null, ConditionOf());
        if (_target is not null && (undo.Into is not null || _target.PrimaryKey != _table.PrimaryKey))
            throw new OperationError(409, $"Another table '{undo.Target}' exists: name a new one with 'into'");
        if (_target is null && !undo.IsPreview) _target = await CreateAsync(databases, now).ConfigureAwait(false);

        // An undo of some records puts no rules on all the others.
        if (existed && condition is null) await MakeAttributesAgainAsync(databases.Find(undo.Database)!).ConfigureAwait(false);
        Tally.ShowsRecords = _table.Allows(TableFeature.ForeignBucket) && now?.Allows(TableFeature.ForeignBucket) != false;
        if (existed) await data.CatchUpAsync(undo.Database, undo.Target, cancellation).ConfigureAwait(false);

        // Newer records go first, because one may have taken the unique value of a record that comes back.
        if (existed) await SetBackAsync(OnlyNowAsync(condition, here), exists: true).ConfigureAwait(false);
        await SetBackAsync(Then(condition).ToAsyncEnumerable(), existed).ConfigureAwait(false);
    }

    private static (RecordKey Key, int Bytes) Named(VisibleRecord record) => (new RecordKey(record.Key.Span.ToArray()), record.Record.Values.Length);

    private static EncodedRecord Owned(VisibleRecord record) => record.Record with { Values = record.Record.Values.ToArray() };

    private SearchCondition? ConditionOf()
    {
        if (undo.Search is not { } search) return null;
        var both = _table with { Attributes = [.. _table.Attributes.UnionBy(_target?.Attributes ?? [], attribute => attribute.Name)] };
        if (ConditionParser.Attributes(search).FirstOrDefault(name => _table.Derived.Items.Any(derived => derived.Name == name)) is { } computed)
            throw OperationError.Bad($"The conditions of an undo can name only stored attributes, and '{computed}' is none");
        return SearchBinding.Query(search, both).Condition;
    }

    private async Task<TableDefinition?> CreateAsync(IDatabaseDirectory databases, TableDefinition? now)
    {
        var (database, _) = await databases.CreateAsync(undo.Database).ConfigureAwait(false);
        var indexes = _table.Indexes.Where(index => index.IsOwn).Select(index => new SchemaEdit.WantIndex(undo.Target, index.Attributes, IsWanted: true));
        await CommitAsync(database, new CommitRequest.Schema([new SchemaEdit.CreateTable(BucketRules.Like(_table, now, undo.Target)), .. indexes]))
            .ConfigureAwait(false);
        return database.Engine.Catalog.Find(undo.Target);
    }

    /// <summary>An attribute without rules comes back with the records of a table that learns from them.</summary>
    private async Task MakeAttributesAgainAsync(IDatabaseHandle database)
    {
        var target = _target!;
        var lacking = _table.Attributes.Where(attribute => !attribute.IsWriteTime
            && target.Find(attribute.Name) is null && target.Derived.Find(attribute.Name) is null
            && (target.SchemaDefined || attribute is { Type: not null } or { IsUnique: true } or { Nullable: false })).ToList();
        Tally.Attributes = lacking.ConvertAll(attribute => attribute.Name);
        if (undo.IsPreview || lacking.Count == 0) return;
        var edits = lacking.Select(attribute => new SchemaEdit.CreateAttribute(undo.Target, attribute.Name) { Rules = attribute });
        await CommitAsync(database, new CommitRequest.Schema([.. edits])).ConfigureAwait(false);
        _target = database.Engine.Catalog.Find(undo.Target);
    }

    private static async Task CommitAsync(IDatabaseHandle database, CommitRequest request)
    {
        if (await database.CommitAsync(request).ConfigureAwait(false) is CommitResult.Rejected refused) throw new OperationError(409, refused.Message);
    }

    private IEnumerable<(RecordKey Key, int Bytes)> Then(SearchCondition? condition)
    {
        using var records = past.Scan(_table);
        while (records.MoveNext())
            if (condition?.Matches(records.Current.Record) != false) yield return Named(records.Current);
    }

    private async IAsyncEnumerable<(RecordKey Key, int Bytes)> OnlyNowAsync(SearchCondition? condition, RestoreWish here)
    {
        using var session = data.Open(caller);
        using var records = session.Search(session.Table(undo.Database, undo.Target, Grants.Read), new SearchQuery(null), cancellation);
        while (await records.MoveNextAsync().ConfigureAwait(false))
        {
            var now = records.Current;
            if (condition?.Matches(now.Record) == false || !BucketRules.IsInReach(_table, now, here)) continue;
            if (!past.TryRead(_table, now.Key, out var then) || condition?.Matches(then.Record) == false) yield return Named(now);
        }
    }

    private async Task SetBackAsync(IAsyncEnumerable<(RecordKey Key, int Bytes)> records, bool exists)
    {
        var (keys, bytes) = (new List<KeyName>(), 0L);
        await foreach (var (key, length) in records.ConfigureAwait(false))
        {
            keys.Add(new KeyName(key));
            if ((bytes += length) < MostBytes && keys.Count < MostRecords) continue;
            await SetBackAsync(keys, exists).ConfigureAwait(false);
            (keys, bytes) = ([], 0);
        }

        await SetBackAsync(keys, exists).ConfigureAwait(false);
    }

    private async Task SetBackAsync(List<KeyName> keys, bool exists)
    {
        await Task.Yield();
        cancellation.ThrowIfCancellationRequested();
        using var session = data.Open(caller);
        var access = _target is null ? null : session.Table(undo.Database, undo.Target, Grants.All);
        var present = exists ? await FindAsync(session, access!, keys).ConfigureAwait(false) : [];

        // A preview prepares the writes too, so that it is refused as the undo would be. It cannot do so for a table or attributes that the undo would make.
        var isChecked = !undo.IsPreview || (exists && Tally.Attributes.Count == 0);
        try
        {
            foreach (var (key, _) in keys)
            {
                var now = present.GetValueOrDefault(key);
                var then = past.TryRead(_table, key, out var record) ? record : now is null ? null : Renewed(key);
                var change = then is null ? undo.DeletesNewer ? UndoTally.Deleted : UndoTally.Kept
                    : now is null ? UndoTally.Restored
                    : IsSame(then.Value, now.Value) ? UndoTally.Unchanged : UndoTally.Reverted;
                Tally.Count(change, key, then, now);
                if (!isChecked || change is UndoTally.Kept or UndoTally.Unchanged) continue;
                session.WritesTo(access!).MaySplit = true;
                if (then is null) session.Delete(access!, new KeyName(key));
                else await PutAsync(session, access!, then.Value).ConfigureAwait(false);
            }

            if (!undo.IsPreview) await session.CommitAsync(cancellation: cancellation).ConfigureAwait(false);
        }
        finally
        {
            session.Discard();
        }

        progress.Report(Tally.Message);
    }

    /// <summary>A record that its table would have let expire by now, had later writes not kept it alive.</summary>
    private VisibleRecord? Renewed(RecordKey key) =>
        unexpired.TryRead(_table, key, out var record) && past.ReadRow(_table, key)?.ExpirySource != ExpirySource.Field && OwnTime(record) is null
            ? record : null;

    private async Task<Dictionary<RecordKey, VisibleRecord?>> FindAsync(DataSession session, TableAccess access, List<KeyName> keys)
    {
        var found = new Dictionary<RecordKey, VisibleRecord?>();
        using var records = session.Find(access, keys);
        for (var left = keys.Count; left > 0; left--)
            if (await records.NextAsync(cancellation).ConfigureAwait(false) is { } record) found[Named(record).Key] = record with { Record = Owned(record) };
        return found;
    }

    /// <summary>The values of a dropped attribute stay in the rows, and to write one would bring the attribute back.</summary>
    private static bool IsDropped(TableDefinition table, string name) => !table.SchemaDefined && table.Find(name) is null
        && name != Placement.Attribute && !(DynamicAttributes.WasFull(table) && DynamicAttributes.IsUnlisted(table, name));

    /// <summary>Under a schema that assigns no times, their usual names are names like any other.</summary>
    private static bool IsPlainTime(TableDefinition table, string name) => name is CreateTableArguments.CreatedTime or CreateTableArguments.UpdatedTime
        && table.SchemaDefined && table.Find(name)?.Assigned is null or AssignedTime.None;

    private static ImmutableArray<string> WrittenOf(TableDefinition table, VisibleRecord record) =>
        [.. record.Record.Shape.Names.Where(name => (ConflictRule.IsWritten(table, name) || IsPlainTime(table, name)) && !IsDropped(table, name))];

    private static double? CreationOf(TableDefinition table, VisibleRecord record)
    {
        var created = table.Attributes.FirstOrDefault(attribute => attribute.Assigned == AssignedTime.Created)?.Name ?? CreateTableArguments.CreatedTime;
        return RecordReader.TryFind(record.Record, created, out var value) ? ExpiryRule.TimeIn(value) : null;
    }

    private bool IsSame(VisibleRecord then, VisibleRecord now) =>
        RecordTag.Of(then.Record, WrittenOf(_table, then)) == RecordTag.Of(now.Record, WrittenOf(_target!, now))
        && (CreationOf(_target!, now) is not { } created || CreationOf(_table, then) is not { } former || created == former || BlobValue.Files(then.Record) is not null)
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

    private async Task PutAsync(DataSession session, TableAccess access, VisibleRecord record)
    {
        // No client can name a stored content, so such a record goes to the writer as it was.
        if (BlobValue.Files(record.Record) is { } files)
        {
            foreach (var piece in undo.IsPreview ? [] : files.SelectMany(past.ReadPieces))
                await CommitAsync(access.Database, CommitRequest.LooseBlob.Restored(piece)).ConfigureAwait(false);
            var kept = record.Record.Shape.Names.Where(name => IsDropped(_table, name))
                .Aggregate(Owned(record), (value, name) => RecordBuilder.Without(value, name, new ShapeCache(4)));
            session.WritesTo(access).Add(new LocalWrite(undo.Target, Named(record).Key, WriteMode.Put, kept, ExpiresAt: OwnTime(record)));
            return;
        }

        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, new JsonWriterOptions { Encoder = ExactValue.EncoderWithBlobs }))
            JsonRecordWriter.Write(record.Record, new JsonSelection([.. WrittenOf(_table, record)], absentAsNull: false), json);
        session.Write(access, WriteMode.Put, new KeyName(Named(record).Key), bytes.WrittenMemory);
        if (OwnTime(record) is { } expires) session.ExpireLastWrite(access, expires);
        if (CreationOf(_table, record) is { } time) session.WritesTo(access).KeepCreation(session.WritesTo(access).Count - 1, time);
    }
}
