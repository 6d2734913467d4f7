using System.Text;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Core.Reading;
using Harper.Core.Search;
using Harper.Core.Transactions;
using Harper.Core.Values;
using Harper.Host.JavaScript.Engine;
using Microsoft.ClearScript.V8.FastProxy;

namespace Harper.Host.JavaScript.Calls;

/// <summary>
/// Reads and writes of code (<c>store.js</c>). The first arguments of each are the transaction's number (0: none), the database, the table, and the user whose
/// role limits what is read.
/// </summary>
internal sealed class RecordCalls : IHostCalls, IDisposable
{
    private const int MaxSearches = 1000;

    private readonly ScriptServices _services;
    private readonly ScriptValues _values;
    private readonly Isolate _isolate;
    private readonly AskerCalls _asker;
    private readonly Dictionary<long, ScriptTransaction> _transactions = [];
    private readonly Dictionary<long, ScriptSearch> _searches = [];

    public RecordCalls(ScriptServices services, ScriptValues values, Isolate isolate, AskerCalls asker)
    {
        (_services, _values, _isolate, _asker) = (services, values, isolate, asker);
        isolate.Ending += (id, keep) =>
        {
            // Nobody waits for the searches of a request that has failed, or whose client has gone.
            if (End(id, keep) is not { } ended || keep) return;
            foreach (var (number, _) in _searches.Where(search => search.Value.Transaction == ended).ToList()) Close(number);
        };
    }

    public static OperationError ReadOnly(DatabaseName database) =>
        new(403, $"Applications may read databases.{database}, but not write to it or name it in operations");

    private Caller Code => ScriptServices.Code.HeldTo(_asker.Rules);

    public void AddTo(Dictionary<string, HostCall> host)
    {
        host["get"] = Get;
        host["write"] = Write;
        host["publish"] = Publish;
        host["guard"] = Guard;
        host["version"] = Version;
        host["layOnFetched"] = LayOnFetched;
        host["check"] = Check;
        host["wish"] = Wish;
        host["noteReads"] = (in a) =>
        {
            TransactionOf(a.GetInt64(0)).Reads = new ScriptReads(_services.Data, Code);
            return null;
        };
        host["commitChecked"] = (in a) => CommitCheckedAsync(End(a.GetInt64(0), keep: a.IsTruthy(1)));
        host["search"] = Search;
        host["nextRecords"] = (in a) => Next(a.GetInt64(0), a.IsTruthy(1));
        host["closeSearch"] = (in a) => Close(a.GetInt64(0));
        host["closeIdleSearches"] = (in _) => CloseIdle();
        host["count"] = (in a) => CountAsync(Code, new DatabaseName(a.GetString(0)), new TableName(a.GetString(1)));
        host["blob"] = (in a) => Blob(a.GetString(0));
        host["commit"] = (in a) => CommitAsync(EndAndGoOn(a.GetInt64(0), keep: true, a.IsAbsent(1) ? null : a.GetInt64(1)), a.TextOrNull(2));
        host["abort"] = (in a) => EndAndGoOn(a.GetInt64(0), keep: false, a.IsTruthy(1) ? a.GetInt64(0) : null) is not null;
        host["refresh"] = (in a) =>
        {
            _transactions.GetValueOrDefault(a.GetInt64(0))?.Refresh();
            return null;
        };
    }

    public void Dispose()
    {
        foreach (var id in _searches.Keys.ToList()) Close(id);
        foreach (var id in _transactions.Keys.ToList()) End(id, keep: false);
    }

    /// <summary>
    /// Further arguments: the key, a query with the selection, whether the URL names this record, whether the code cannot wait,
    /// whether a checked commit ignores this read, a list of one record that stands for the stored one.
    /// </summary>
    private object? Get(in V8FastArgs a)
    {
        using var held = Open(a, out var transaction, out var table);
        var (key, select) = (KeyOf(a.GetString(4), table), a.TextOrNull(5) is { } query ? QueryOf(query).Select : null);
        var fetched = a.TextOrNull(9) is { } text ? UnstoredRecord.Of(_services.Data, table, key, _values.FromScript(text)[1..^1]) : (VisibleRecord?)null;
        var (tagged, own, snapshot) = (a.IsTruthy(6) ? transaction.Call : null, transaction.WrittenTo(table), held.Hold());
        var isGlance = a.IsTruthy(8);
        return Result(a.IsTruthy(7), transaction.InTurn(async () =>
        {
            using var closing = snapshot;
            VisibleRecord? found;
            if (fetched is { } given) found = snapshot.Session.Shows(table, given) ? given : null;
            else if (own is null || !(await own.RecordsAsync(table).ConfigureAwait(false)).TryGetValue(key.Key, out found))
                found = await snapshot.Session.FindAsync(table, key).ConfigureAwait(false);
            if (!isGlance && transaction.Reads is { } reads) await reads.NoteAsync(snapshot.Session, table, key).ConfigureAwait(false);
            if (found is not { } record) return null;
            tagged?.RecordTag = RecordTag.Of(record.Record, table.Readable);
            var writer = new SelectionWriter(select, table.DatabaseName, table.Definition, table.Readable, snapshot.Session);
            await RelatedRecords.Of(snapshot.Session, table, null, writer).PrepareAsync(record, null, default).ConfigureAwait(false);
            return _values.ToScript(json =>
            {
                json.WriteStartArray();
                writer.Write(record, json);
                json.WriteNumberValue(record.Version);
                if (record.ExpiresAt is { } expires) json.WriteNumberValue(expires);
                json.WriteEndArray();
            });
        }));
    }

    /// <summary>A further argument: the key.</summary>
    private Task<object?> LayOnFetched(in V8FastArgs a)
    {
        using var held = Open(a, out var transaction, out var table);
        var (key, own) = (KeyOf(a.GetString(4), table).Key, transaction.WrittenTo(table));
        return transaction.InTurn(async () =>
        {
            if (own is not null) await own.LayOnFetchedAsync(table, key).ConfigureAwait(false);
            return null;
        });
    }

    /// <summary>The version of a record in the snapshot, before the transaction's own writes. A further argument: the key.</summary>
    private Task<object?> Version(in V8FastArgs a)
    {
        using var held = Open(a, out var transaction, out var table);
        var (key, snapshot) = (KeyOf(a.GetString(4), table), held.Hold());
        return transaction.InTurn(async () =>
        {
            using var closing = snapshot;
            return await snapshot.Session.FindAsync(table, key).ConfigureAwait(false) is { } found ? RecordTag.Of(found.Record, table.Readable) : null;
        });
    }

    /// <summary>Makes the transaction depend on the version of a record. Further arguments: the key, and the version unless there must be no record.</summary>
    private object? Check(in V8FastArgs a)
    {
        using var held = Open(a, out var transaction, out var table);
        if (table.DatabaseName.IsForSuperUsers) throw ReadOnly(table.DatabaseName);
        var condition = WriteCondition.AsRead(a.TextOrNull(5), table.Readable) with { Refusal = UnmetCondition.Changed };
        transaction.Writes.Check(table, KeyOf(a.GetString(4), table), condition);
        return null;
    }

    /// <summary>Further arguments: the mode, the key, the record, when it expires, whether it is unchecked. Returns a generated key.</summary>
    private string? Write(in V8FastArgs a)
    {
        using var held = Open(a, out var transaction, out var seen, Grants.None);
        if (seen.DatabaseName.IsForSuperUsers) throw ReadOnly(seen.DatabaseName);
        using var code = transaction.Hold(null);
        var (table, mode) = (code.Session.Table(seen.DatabaseName, seen.Definition.Name, Grants.All), Enum.Parse<WriteMode>(a.GetString(4)));
        var key = a.TextOrNull(5) is { } named ? KeyOf(named, table) : (KeyName?)null;
        // The committer checks conditions against the record as it was before the transaction.
        var condition = mode != WriteMode.Insert ? null
            : key is { } known && transaction.WrittenTo(table)?.HasDeleted(known.Key) == true ? WriteCondition.Freed : WriteCondition.New;
        if (mode == WriteMode.Delete) transaction.Writes.Delete(table, key!.Value);
        else transaction.Writes.Write(a.IsTruthy(8) ? table.WithoutChecks() : table, mode, key, _values.FromScript(a.GetString(6)), condition);
        if (!a.IsAbsent(7)) transaction.Writes.ExpireLastWrite(table, a.GetDouble(7));
        var written = transaction.Note(table);
        return key is null ? _values.ToScript(json => KeyCodec.WriteJson(written.Span, json)) : null;
    }

    /// <summary>Further arguments: the key, if there is one, and the message.</summary>
    private object? Publish(in V8FastArgs a)
    {
        using var held = Open(a, out var transaction, out var table, Grants.None);
        if (table.DatabaseName.IsForSuperUsers) throw ReadOnly(table.DatabaseName);
        transaction.Writes.Publish(table, a.TextOrNull(4) is { } named ? KeyOf(named, table) : (KeyName?)null, _values.FromScript(a.GetString(5)));
        return null;
    }

    /// <summary>Notes where the transaction's writes shall go, and who must confirm them. A further argument: the fields that say so in an operation.</summary>
    private object? Wish(in V8FastArgs a)
    {
        var fields = OperationFields.ParseObject(Encoding.UTF8.GetBytes(a.GetString(1)));
        var check = new FieldCheck(fields);
        var wish = ConfirmationWish.Parse(check, fields);
        check.Throw();
        TransactionOf(a.GetInt64(0)).Writes.WishOfCode = wish.AskedBy(mayAskForFewer: !fields.Flag("isForSome"));
        return null;
    }

    /// <summary>Makes the transaction depend on the conditions of a request. Further arguments: the key of the record that they speak of, the request's number.</summary>
    private object? Guard(in V8FastArgs a)
    {
        using var held = Open(a, out var transaction, out var seen, Grants.None);
        if (transaction.Guarded is not null || _isolate.Find(a.GetInt64(5)) is not { HasMetConditions: false } call) return null;
        if (call.Request?.Conditions is not { } asked || asked.OfWrite(null) is null) return null;
        var key = KeyOf(a.GetString(4), seen);
        transaction.Writes.Check(seen, key, Actors.Resources.DatedRecord.ConditionOf(asked, seen, key)!);
        transaction.Guarded = (call, seen);
        return null;
    }

    /// <summary>Further arguments: the search's number, the query, whether the code cannot wait, whether it needs the whole records too, whether it hides parts.</summary>
    private object? Search(in V8FastArgs a)
    {
        if (_searches.Count >= MaxSearches && CloseIdle() >= MaxSearches) throw new OperationError(503, $"{MaxSearches} searches are open already: read them to their end, or give them a limit");
        using var held = Open(a, out var transaction, out var table);
        var query = QueryOf(a.GetString(5));
        _searches[a.GetInt64(4)] = new ScriptSearch(transaction, held.Hold(), table, query, _values) { WithWhole = a.IsTruthy(7), HidesParts = a.IsTruthy(8) };
        return Next(a.GetInt64(4), a.IsTruthy(6));
    }

    private object? Next(long id, bool now)
    {
        var search = _searches.GetValueOrDefault(id) ?? throw new OperationError(504, "The search was closed, because its request failed or it was not read for longer than javascript.timeout");
        var batch = search.NextAsync();
        if (search.IsClosed) _searches.Remove(id);
        return Result(now, batch);
    }

    private bool Close(long id)
    {
        if (!_searches.Remove(id, out var search)) return false;
        search.Dispose();
        return true;
    }

    /// <summary>Closes the searches that the code has dropped half read, since each holds a snapshot. Returns how many stay open.</summary>
    private int CloseIdle()
    {
        var oldest = Environment.TickCount64 - _services.Settings.Timeout.TotalMilliseconds;
        foreach (var (id, search) in _searches.ToList())
            if (search.IsClosed || search.LastUsed < oldest) Close(id);
        return _searches.Count;
    }

    /// <summary>A getter or a loop without <c>await</c> cannot take a promise, so the isolate's thread waits for it.</summary>
    private object? Result(bool now, Task<object?> read) => now ? read.WaitAsync(_services.Settings.MaxRunTime).GetAwaiter().GetResult() : read;

    private Snapshot Open(in V8FastArgs a, out ScriptTransaction transaction, out TableAccess table, Grants needed = Grants.Read)
    {
        var id = a.GetInt64(0);
        transaction = id == 0 ? new ScriptTransaction(_services, _asker.Rules, null) : TransactionOf(id);
        using var snapshot = transaction.Hold(a.TextOrNull(3));
        if (id == 0) transaction.Refresh();
        table = snapshot.Session.Table(new DatabaseName(a.GetString(1)), new TableName(a.GetString(2)), needed);
        return snapshot.Hold();
    }

    private ScriptTransaction TransactionOf(long id) =>
        _transactions.GetValueOrDefault(id) ?? (_transactions[id] = new ScriptTransaction(_services, _asker.Rules, _isolate.Find(id)));

    private ScriptTransaction? End(long id, bool keep)
    {
        if (!_transactions.Remove(id, out var transaction)) return null;
        transaction.Refresh();
        if (!keep) transaction.Writes.Discard();
        return transaction;
    }

    /// <param name="next">The number under which the same work goes on; null: it is over.</param>
    private ScriptTransaction? EndAndGoOn(long id, bool keep, long? next)
    {
        var ended = End(id, keep);
        if (next < 0)
            _transactions[next.Value] = new(_services, _asker.Rules, null, ended?.Request ?? _isolate.Find(id)?.Request) { Reads = ended?.Reads };
        return ended;
    }

    /// <param name="replicateTo">The request's header of that name.</param>
    private static async Task<object?> CommitAsync(ScriptTransaction? transaction, string? replicateTo)
    {
        if (transaction is { Writes.HasWrites: true }) await transaction.Writes.CommitAsync(ConfirmationWish.ParseHeader(replicateTo)).ConfigureAwait(false);
        // The request's own write has changed the record, so its further writes cannot be held to the tag.
        if (transaction?.Guarded is { } guarded && transaction.WrittenTo(guarded.Table) is not null) guarded.Call.HasMetConditions = true;
        return null;
    }

    /// <returns>Null: it is committed, or its code has failed on reads that were right. Otherwise the words about a read that has changed.</returns>
    private static async Task<object?> CommitCheckedAsync(ScriptTransaction? transaction) =>
        transaction?.Reads is { } reads ? await reads.CommitAsync(transaction.Writes, () => CommitAsync(transaction, null)).ConfigureAwait(false) : null;

    private Task<object?> CountAsync(Caller code, DatabaseName database, TableName table) => Task.Run<object?>(async () =>
    {
        using var session = _services.Data.Open(code);
        return await session.CountAllAsync(session.Table(database, table, Grants.Read)).ConfigureAwait(false);
    });

    /// <summary>The content of a blob that is stored beside its record. Its name is its digest, so any database that has the name has the content.</summary>
    private byte[] Blob(string file)
    {
        foreach (var database in _services.Databases.All)
        {
            using var view = database.OpenView();
            if (view.ReadContent(file) is { } content) return content;
        }
        throw new OperationError(500, "The content of the blob is not on this node, or has more than 64 MiB");
    }

    private KeyName KeyOf(string text, TableAccess table)
    {
        var json = new Utf8JsonReader(_values.FromScript(text).Span);
        json.Read();
        try
        {
            return KeyName.Of(ref json, table.Definition.KeyCastType);
        }
        catch (KeyFormatException error)
        {
            throw OperationError.Bad(error.Message);
        }
    }

    private RecordQuery QueryOf(string text) => JsonQueryReader.Read(JsonElement.Parse(_values.FromScript(text).Span));
}
