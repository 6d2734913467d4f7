using System.Runtime.CompilerServices;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Queries;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Rest;
using Harper.Core.Search;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Resources;

/// <summary>
/// The events of a subscription to a table, to one record, or to the result of a query. The reader first gets the current records, then each change once, from
/// whichever node it came; changes are read from the transaction log. A reader that names its last event resumes after it, here or at another node. If the log
/// no longer reaches back that far, the reader is told so and begins anew.
/// </summary>
internal sealed class TableEvents(DataSession reader, TableAccess access, RecordQuery query, RecordKey? onlyKey, string? after)
{
    private const int StretchBytes = 1 << 20;
    private const int MostKnown = 100_000;
    private static readonly TimeSpan MarkEvery = TimeSpan.FromSeconds(15);

    private readonly RecordQuery _query = query;
    private readonly RecordKey? _key = onlyKey;

    /// <summary>How the keys of the reader's records begin, as a text and as it is stored; null: in any way.</summary>
    private readonly (string Text, RecordKey Stored)? _prefix;

    /// <summary>
    /// Keys of the records that the reader was sent and that still match. Null: there are too many to remember, or the reader resumed and had some before.
    /// </summary>
    private HashSet<RecordKey>? _sentKeys;

    /// <summary>The session whose records were sent at the beginning. It is kept until the log shows the first transaction that its view lacks.</summary>
    private DataSession? _firstView;

    public TableEvents(ResourceRequest request, TableAccess access, string? after)
        : this(request.Data, access, UrlQueryParser.Parse(request.Target.Query), request.Target.IsCollection ? null : PathKey.Parse(request.Target.Id!, access.Definition).Key, after)
    {
        if (request.Target is { IsCollection: true, Id: { } prefix }) _prefix = (prefix, KeyCodec.FromText(prefix));
    }

    /// <summary>The condition of a search operation. Unlike that of a query it reads no other tables, so it is bound only once.</summary>
    private SearchCondition? Searched { get; init; }

    /// <param name="wanted">The attributes to send; null: all.</param>
    public static TableEvents OfSearch(DataSession reader, TableAccess access, SearchQuery search, IEnumerable<string>? wanted, string? after)
    {
        if (search.Limit is not null || search.Offset > 0 || search.Sort.Length > 0) throw OperationError.Bad("A subscription takes no 'sort', 'limit' or 'offset'");
        var select = wanted is null ? null : new Selection([.. wanted.Select(name => new SelectedAttribute(name))]);
        return new TableEvents(reader, access, new RecordQuery { Select = select }, null, after) { Searched = search.Condition };
    }

    public async IAsyncEnumerable<ResourceEvent> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        using var closing = new Closing(this);
        var seen = (after ?? _query.After) is { } text ? EventId.Parse(text) ?? throw OperationError.Bad("The id of the last event is none of this interface: subscribe without it") : null;
        var database = access.Database;
        double position = 0;
        ReplicationPositions? checkedAt = null;
        var told = Environment.TickCount64;
        while (true)
        {
            if (database.Engine.Catalog.Find(access.Definition.Name)?.Id != access.Definition.Id)
                throw OperationError.NotFound($"Table '{access.DatabaseName}.{access.Definition.Name}' was dropped");
            var positions = database.Engine.Positions;
            if (!ReferenceEquals(checkedAt?.Floor, positions.Floor) && seen?.IsWithin(positions) == false)
            {
                yield return new ResourceEvent(null, json =>
                {
                    json.WriteString("type", "reset");
                    json.WriteString("reason", "The log of this node does not reach back to the last event that was seen: what follows are the records as they are now");
                });
                seen = null;
            }
            if (seen is null)
            {
                (_firstView, var vector) = Snapshot();
                await foreach (var present in PresentAsync(_firstView, vector, cancellation).ConfigureAwait(false)) yield return present;

                // The positions that count as checked stay those from before the view, so that a copy or a trim since then is noticed.
                seen = vector;
                position = seen.StartIn(database.Engine.Positions);
                checkedAt = positions;
                continue;
            }

            if (checkedAt is null)
            {
                position = seen.StartIn(positions);
                // Tells the reader at once that it may resume.
                yield return new ResourceEvent(seen.ToString(), null);
            }
            checkedAt = positions;
            var stretch = database.ReadLog(position, StretchBytes);
            if (stretch.Transactions.IsEmpty)
            {
                if (await WaitAsync(position, cancellation).ConfigureAwait(false)) continue;
                Forget();
                yield return new ResourceEvent(seen.ToString(), null);
                continue;
            }
            position = stretch.ReadThrough;
            using var data = reader.Beside();
            foreach (var transaction in stretch.Transactions)
            {
                if (_firstView is not null && !IsShown(transaction)) Forget();
                if (_firstView is not null)
                {
                    seen = seen.After(transaction.Stamp);
                    continue;
                }
                for (var index = 0; index < transaction.Changes.Length; index++)
                {
                    var change = transaction.Changes[index];
                    if (!change.IsApplied || !Concerns(change.Change) || seen.Has(transaction.Stamp, index)) continue;
                    seen = seen.Within(transaction.Stamp, index);
                    if (EventOf(data, transaction, change.Change, seen) is not { } happened) continue;
                    yield return new ResourceEvent(seen.ToString(), happened);
                    data.RenewDeadline();
                    told = Environment.TickCount64;
                }
                if (!seen.Has(transaction.Stamp, int.MaxValue)) seen = seen.After(transaction.Stamp);
            }
            if (Environment.TickCount64 - told < MarkEvery.TotalMilliseconds) continue;
            yield return new ResourceEvent(seen.ToString(), null);
            told = Environment.TickCount64;
        }
    }

    /// <summary>
    /// Opens a view of the records, and says how far it reaches at least. A transaction that was committed between the two steps is in both the view and the
    /// log; the reader skips it in the log.
    /// </summary>
    private (DataSession Session, EventId Vector) Snapshot()
    {
        Forget();
        var through = access.Database.Engine.Positions.Through;
        var session = reader.Beside();
        ((IQueryScope)session).View(access.DatabaseName);
        return (session, new EventId(through));
    }

    /// <summary>
    /// Whether the first view contains a transaction. Transactions become visible in the order of the log, so the view lacks all that follow the first one it
    /// lacks.
    /// </summary>
    private bool IsShown(LoggedTransaction transaction)
    {
        var view = ((IQueryScope)_firstView!).View(access.DatabaseName);
        foreach (var change in transaction.Changes)
            if (change.IsApplied && view.Catalog.Find(change.Change.Table) is { } table)
                return view.ReadRow(table, change.Change.Key) is { } row && row.Latest >= transaction.Stamp;
        return true;
    }

    private bool Concerns(in Change change) =>
        change.Table == access.Definition.Name && (_key is not { } only || change.Key == only) && (_prefix is not { } prefix || change.Key.Span.StartsWith(prefix.Stored.Span));

    private void Forget()
    {
        _firstView?.Dispose();
        _firstView = null;
    }

    private sealed class Closing(TableEvents events) : IDisposable
    {
        public void Dispose() => events.Forget();
    }

    private async IAsyncEnumerable<ResourceEvent> PresentAsync(DataSession session, EventId vector, [EnumeratorCancellation] CancellationToken cancellation)
    {
        _sentKeys = [];
        ResourceEvent? last = null;
        var search = Searched is not null ? new SearchQuery(Searched) : new QueryBinding(access.DatabaseName, access.Definition, session).Bind(_query);
        if (_key is { } key)
        {
            if (await session.FindAsync(access, key, cancellation).ConfigureAwait(false) is { } record && search.Condition?.Matches(record.Record) != false) last = Present(session, record);
        }
        else
        {
            using var records = session.Search(access, TableReading.Below(_prefix?.Text, access, search) with { Limit = null, Offset = 0, Sort = [] }, cancellation);
            while (await records.MoveNextAsync().ConfigureAwait(false))
            {
                if (last is not null) yield return last;
                session.RenewDeadline();
                last = Present(session, records.Current);
            }
        }
        // Only the last record carries the event id, so that a reader that was cut off before it begins anew.
        yield return (last ?? new ResourceEvent(null, null)) with { Id = vector.ToString() };
    }

    private ResourceEvent Present(DataSession session, VisibleRecord record)
    {
        // The event is written after the search has moved on, and its cursor uses the memory of the record again.
        record = record with { Key = new RecordKey(record.Key.Bytes.ToArray()), Record = record.Record with { Values = record.Record.Values.ToArray() } };
        record = session.TextsOf(access)?.WithTexts(record) ?? record;
        Know(record.Key);
        return new ResourceEvent(null, Put(session, record.Key, record, record.Version, record.Version));
    }

    /// <summary>Null: the change does not concern the reader.</summary>
    private Action<Utf8JsonWriter>? EventOf(DataSession session, LoggedTransaction transaction, in Change change, EventId seen)
    {
        var key = change.Key;
        var (version, position) = (transaction.Stamp.Version, transaction.Position);
        if (change.Kind != ChangeKind.Delete && AsOf(session, change, seen) is { } record)
        {
            var condition = _query.Condition is null ? Searched : new QueryBinding(access.DatabaseName, access.Definition, session).Bind(_query).Condition;
            if (condition?.Matches(record.Record) != false)
            {
                Know(key);
                return Put(session, key, record, version, position);
            }
        }
        // The record was deleted after this change. The reader is told when the delete itself comes.
        if (change.Kind == ChangeKind.Patch && IsDeletedLater(session, key, seen)) return null;
        // The reader never had this record, so it gets no event when the record leaves the result. Without a condition, every delete is an event.
        if (_sentKeys?.Remove(key) == false && (_query.Condition is not null || Searched is not null || change.Kind != ChangeKind.Delete)) return null;
        return json =>
        {
            WriteHead(json, key, position);
            json.WriteNumber("version", version);
            json.WriteString("type", "delete");
        };
    }

    /// <summary>
    /// The current record, if the reader has seen all of its changes. Otherwise the values of this change: those of a put alone, those of a patch over the
    /// current record. So each change shows its own values, and the last one shows the record as it stays.
    /// </summary>
    private VisibleRecord? AsOf(DataSession session, in Change change, EventId seen)
    {
        var view = ((IQueryScope)session).View(access.DatabaseName);
        var isThere = view.TryRead(access.Definition, change.Key, out VisibleRecord present);
        if (isThere && view.ReadRow(access.Definition, change.Key) is { } row && seen.HasAllOf(row)) return view.WithTexts(present);
        if (Referral.Is(change.Value)) return isThere ? present : null;
        if (change.Kind == ChangeKind.Put) return new VisibleRecord(change.Key, Placement.Hide(change.Value), 0, null);
        return isThere ? present with { Record = RecordBuilder.Overlay(present.Record, WithoutAdds(Placement.Hide(change.Value)), new ShapeCache()) } : null;
    }

    private bool IsDeletedLater(DataSession session, RecordKey key, EventId seen) =>
        ((IQueryScope)session).View(access.DatabaseName).ReadRow(access.Definition, key) is { Exists: false } row && !seen.HasAllOf(row);

    private static EncodedRecord WithoutAdds(EncodedRecord patch) =>
        RecordBuilder.Only(patch, name => RecordReader.TryFind(patch, name, out var value) && !Counter.TryReadAdd(value, out _), new ShapeCache());

    private Action<Utf8JsonWriter> Put(DataSession session, RecordKey key, VisibleRecord record, double version, double position)
    {
        var writer = new SelectionWriter(_query.Select, access.DatabaseName, access.Definition, access.Readable, session);
        return json =>
        {
            WriteHead(json, key, position);
            json.WritePropertyName("value");
            writer.Write(record, json);
            json.WriteNumber("version", version);
            json.WriteString("type", "put");
        };
    }

    private static void WriteHead(Utf8JsonWriter json, RecordKey key, double position)
    {
        json.WritePropertyName("id");
        KeyCodec.WriteJson(key.Span, json);
        json.WriteNumber("localTime", position);
    }

    private void Know(RecordKey key)
    {
        if (_sentKeys is null) return;
        if (_sentKeys.Count < MostKnown) _sentKeys.Add(new RecordKey(key.Bytes.ToArray()));
        else _sentKeys = null;
    }

    /// <summary>False: nothing came for a while, and the reader is told its place.</summary>
    private async Task<bool> WaitAsync(double position, CancellationToken cancellation)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        patience.CancelAfter(MarkEvery);
        try
        {
            await access.Database.WaitForLogAsync(position, patience.Token).ConfigureAwait(false);
            // The log wakes its readers on the writer's thread, which must not run what follows.
            await Task.Yield();
            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }
}
