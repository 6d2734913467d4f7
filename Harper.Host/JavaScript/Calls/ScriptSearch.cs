using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Core;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Queries;
using Harper.Core.Reading;
using Harper.Core.Search;

namespace Harper.Host.JavaScript.Calls;

/// <summary>A search of code, read in batches so that few calls cross into the isolate. It owns its hold on the snapshot.</summary>
internal sealed class ScriptSearch(ScriptTransaction transaction, Snapshot snapshot, TableAccess table, RecordQuery query, ScriptValues values) : IDisposable
{
    private const int BatchRecords = 256, BatchBytes = 32 * 1024;
    private const long MaxSortBytes = 64L << 20;

    private readonly OwnWrites? _own = transaction.WrittenTo(table);
    private readonly CancellationTokenSource _closing = new();
    private IAsyncEnumerator<VisibleRecord>? _records;
    private SelectionWriter? _writer;
    private volatile bool _closed;

    /// <summary>Each record comes as a list of two: as the query shows it, and whole, for a filter of the code.</summary>
    public bool WithWhole { get; init; }

    /// <summary>Leaves out what the transaction has patched before a cache has fetched it.</summary>
    public bool HidesParts { get; init; }

    public bool IsClosed => _closed;

    public ScriptTransaction Transaction => transaction;

    public long LastUsed { get; private set; }

    /// <summary>A JSON array of the next records, whose last element says whether more may follow.</summary>
    public Task<object?> NextAsync()
    {
        LastUsed = Environment.TickCount64;
        return transaction.InTurn(ReadAsync);
    }

    /// <summary>Also ends a read that is under way.</summary>
    public void Dispose()
    {
        _closing.Cancel();
        transaction.InTurn(CloseAsync);
    }

    private async Task<object?> ReadAsync()
    {
        var more = false;
        try
        {
            if (query.Explain) return await ExplainAsync().ConfigureAwait(false);
            var writer = _writer ??= new SelectionWriter(query.Select, table.DatabaseName, table.Definition, table.Readable, snapshot.Session);
            if (_records is null)
            {
                var found = await OpenAsync().ConfigureAwait(false);
                _records = RelatedRecords.Of(snapshot.Session, table, null, writer).PreparedAsync(found, _closing.Token).GetAsyncEnumerator();
            }

            var buffer = new ArrayBufferWriter<byte>(1024);
            using var json = new Utf8JsonWriter(buffer, ScriptValues.Options);
            json.WriteStartArray();
            for (var count = 1; !more && await _records.MoveNextAsync().ConfigureAwait(false); count++)
            {
                if (WithWhole) WriteBoth(writer, _records.Current, json);
                else writer.Write(_records.Current, json);
                if (transaction.Reads is { } reads)
                    await reads.NoteAsync(snapshot.Session, table, new KeyName(_records.Current.Key, default)).ConfigureAwait(false);
                more = Threshold.ScriptBatch.IsReached(count, BatchRecords) || json.BytesCommitted + json.BytesPending >= BatchBytes;
            }
            json.WriteBooleanValue(more);
            json.WriteEndArray();
            await json.FlushAsync().ConfigureAwait(false);
            return values.ToScript(buffer.WrittenSpan);
        }
        finally
        {
            if (!more) await CloseAsync().ConfigureAwait(false);
        }
    }

    private void WriteBoth(SelectionWriter writer, in VisibleRecord record, Utf8JsonWriter json)
    {
        json.WriteStartArray();
        writer.Write(record, json);

        // Not even code may see the secrets of the system's tables.
        if (table.DatabaseName.IsForSuperUsers && table.Readable is { } names)
            JsonRecordWriter.Write(record.Record, new JsonSelection(names, absentAsNull: false), json);
        else JsonRecordWriter.Write(record.Record, json);
        json.WriteEndArray();
    }

    private async Task<object?> ExplainAsync()
    {
        var search = new QueryBinding(table.DatabaseName, table.Definition, snapshot.Session).Bind(query);
        var report = await snapshot.Session.ExplainAsync(table, search, _closing.Token).ConfigureAwait(false);
        var buffer = new ArrayBufferWriter<byte>(256);
        using (var json = new Utf8JsonWriter(buffer, ScriptValues.Options))
        {
            json.WriteStartArray();
            report.Write(json);
            json.WriteBooleanValue(false);
            json.WriteEndArray();
        }
        return values.ToScript(buffer.WrittenSpan);
    }

    private async Task<object?> CloseAsync()
    {
        if (_closed) return null;
        _closed = true;
        if (_records is not null) await _records.DisposeAsync().ConfigureAwait(false);
        snapshot.Dispose();
        return null;
    }

    private async ValueTask<IAsyncEnumerable<VisibleRecord>> OpenAsync()
    {
        var search = new QueryBinding(table.DatabaseName, table.Definition, snapshot.Session).Bind(query);
        if (_own is null) return StoredAsync(search);
        var own = await _own.RecordsAsync(table).ConfigureAwait(false);
        return WithOwnAsync(search, HidesParts ? own.RemoveRange(_own.PatchedWithoutRecord) : own).Skip(search.Offset).Take(search.Limit ?? int.MaxValue);
    }

    private async IAsyncEnumerable<VisibleRecord> StoredAsync(SearchQuery search)
    {
        using var records = snapshot.Session.Search(table, search, _closing.Token);
        while (await records.MoveNextAsync().ConfigureAwait(false)) yield return records.Current;
    }

    /// <summary>The stored records that the transaction has not written, and the written ones that match.</summary>
    private async IAsyncEnumerable<VisibleRecord> WithOwnAsync(SearchQuery search, ImmutableSortedDictionary<RecordKey, VisibleRecord?> own)
    {
        int? enough = search.Limit is { } limit ? (int)Math.Min((long)limit + search.Offset + own.Count, int.MaxValue) : null;
        var stored = StoredAsync(search with { Offset = 0, Limit = enough });
        var found = WriteOverlay.ScanAsync(stored, record => record.Key, own, record => record, record => search.Condition?.Matches(record.Record) != false);
        var sort = search.Sort.IsEmpty ? null : new SearchSort(search.Sort, enough, MaxSortBytes, search.MissingLast);
        await foreach (var record in found.ConfigureAwait(false))
        {
            if (sort is null) yield return record;
            else sort.Add(record);
        }
        foreach (var record in sort?.InOrder() ?? []) yield return record;
    }
}
