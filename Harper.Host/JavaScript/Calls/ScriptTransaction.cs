using System.Collections.Concurrent;
using System.Collections.Immutable;
using Harper.Actors.Data;
using Harper.Actors.Resources;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Transactions;
using Harper.Host.JavaScript.Engine;

namespace Harper.Host.JavaScript.Calls;

/// <summary>The reads and writes of one transaction of code. Reads see a snapshot, with the transaction's own writes laid over it.</summary>
/// <param name="call">The request whose transaction this is, and whose endpoint commits it; null: the code has begun it.</param>
/// <param name="continued">The request that goes on in this transaction after an early commit.</param>
internal sealed class ScriptTransaction(ScriptServices services, RuleBinding? ofAsker, ScriptCall? call, ResourceRequest? continued = null)
{
    private Snapshot? _ofCode, _ofUser;
    private Task _reading = Task.CompletedTask;
    private Dictionary<(DatabaseName, TableName), OwnWrites>? _written;

    public ScriptCall? Call => call;

    /// <summary>Null: the commit does not depend on what was read.</summary>
    public ScriptReads? Reads { get; set; }

    /// <summary>The request whose conditions the commit judges, and the table that they speak of.</summary>
    public (ScriptCall Call, TableAccess Table)? Guarded { get; set; }

    public DataSession Writes => field ??= call?.Request?.Data ?? continued?.Data.Beside() ?? services.Data.Open(ScriptServices.Code.HeldTo(Rules));

    /// <summary>The request in whose user's name the writes are committed.</summary>
    public ResourceRequest? Request => call?.Request ?? continued;

    /// <summary>Code may use every table, but only the rows of the caller that it works for.</summary>
    private RuleBinding? Rules => Request is { } request ? request.Data.Caller.Rules : ofAsker;

    /// <summary>The caller disposes the snapshot.</summary>
    /// <param name="user">The user whose role limits what is read; null: none does.</param>
    public Snapshot Hold(string? user)
    {
        if (user is null) return (_ofCode ??= SnapshotOf(ScriptServices.Code)).Hold();
        if (_ofUser is not null && services.Passes.NameOf(_ofUser.Session.Caller) == user) return _ofUser.Hold();
        var caller = services.CallerOf(user);
        _ofUser?.Dispose();
        return (_ofUser = SnapshotOf(caller)).Hold();
    }

    private Snapshot SnapshotOf(Actors.Operations.Caller caller) =>
        new(services.Data.Open(InRequest(caller).HeldTo(Rules)));

    private Actors.Operations.Caller InRequest(Actors.Operations.Caller caller) =>
        Request?.Data is { } data and ({ Seen: not null } or { Caller.StaleTables: not null })
            ? caller with { Seen = data.Seen ?? caller.Seen, StaleTables = data.Caller.StaleTables }
            : caller;

    /// <summary>Runs reads one after the other, because code may begin many at once and a session serves one thread.</summary>
    public Task<object?> InTurn(Func<Task<object?>> read)
    {
        var next = _reading.IsCompleted ? read() : _reading.ContinueWith(_ => read(), TaskScheduler.Default).Unwrap();
        _reading = next;
        return next;
    }

    /// <summary>Null: the transaction has not written to the table.</summary>
    public OwnWrites? WrittenTo(TableAccess table) => _written?.GetValueOrDefault((table.DatabaseName, table.Definition.Name));

    /// <summary>Remembers the write that was just added to <see cref="Writes"/>, and returns its key.</summary>
    public RecordKey Note(TableAccess table)
    {
        var write = Writes.LastWrite(table);
        (WrittenTo(table) ?? ((_written ??= [])[(table.DatabaseName, table.Definition.Name)] = new OwnWrites(services.Data, Rules))).Add(write);
        return write.Key;
    }

    /// <summary>Lets further reads see what has been committed until now.</summary>
    public void Refresh()
    {
        _ofCode?.Dispose();
        _ofUser?.Dispose();
        (_ofCode, _ofUser) = (null, null);
    }
}

/// <summary>What a transaction has written to one table. The records are worked out only when the transaction reads the table again.</summary>
internal sealed class OwnWrites(DataAccess data, RuleBinding? rules)
{
    private readonly ConcurrentQueue<LocalWrite> _unread = new();
    private readonly HashSet<RecordKey> _deleted = [];
    private readonly Dictionary<RecordKey, List<LocalWrite>> _patchesOfNothing = [];
    private ImmutableSortedDictionary<RecordKey, VisibleRecord?> _records = ImmutableSortedDictionary<RecordKey, VisibleRecord?>.Empty;

    public void Add(in LocalWrite write)
    {
        _unread.Enqueue(write);
        if (write.Mode == WriteMode.Delete) _deleted.Add(write.Key);
    }

    public IEnumerable<RecordKey> PatchedWithoutRecord =>
        _patchesOfNothing.Where(each => each.Value.TrueForAll(write => write.Mode is WriteMode.Upsert or WriteMode.Update)).Select(each => each.Key);

    public bool HasDeleted(RecordKey key) => _deleted.Contains(key);

    /// <summary>The written records by key; null for a deleted one.</summary>
    public async ValueTask<ImmutableSortedDictionary<RecordKey, VisibleRecord?>> RecordsAsync(TableAccess table)
    {
        using var session = data.Open(ScriptServices.Code.HeldTo(rules));
        var whole = session.Table(table.DatabaseName, table.Definition.Name, Grants.Read);
        for (; _unread.TryPeek(out var write); _unread.TryDequeue(out _))
        {
            if (!_records.TryGetValue(write.Key, out var before))
            {
                before = await session.FindAsync(whole, write.Key).ConfigureAwait(false);
                if (before is null && write.Mode is WriteMode.Upsert or WriteMode.Update) _patchesOfNothing[write.Key] = [];
            }
            _patchesOfNothing.GetValueOrDefault(write.Key)?.Add(write);
            Lay(write, before, table);
        }
        return _records;
    }

    /// <summary>Works a record out again that was patched before a cache had fetched it.</summary>
    public async ValueTask LayOnFetchedAsync(TableAccess table, RecordKey key)
    {
        if (!_patchesOfNothing.Remove(key, out var writes)) return;
        using var session = data.Open(ScriptServices.Code.HeldTo(rules));
        var record = await session.FindAsync(session.Table(table.DatabaseName, table.Definition.Name, Grants.Read), key).ConfigureAwait(false);
        foreach (var write in writes) record = Lay(write, record, table);
    }

    private VisibleRecord? Lay(in LocalWrite write, VisibleRecord? before, TableAccess table)
    {
        var after = before is null && write.Mode == WriteMode.Update
            ? null
            : WritePreview.After(table.Filled(write, before?.Record, rules), before, table.Definition, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        _records = _records.SetItem(write.Key, after);
        return after;
    }
}
