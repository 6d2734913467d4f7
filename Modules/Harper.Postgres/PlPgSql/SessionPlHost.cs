using System.Globalization;
using System.Runtime.CompilerServices;
using Harper.Actors.Operations.Sql;
using Harper.Core.Operations;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Runs the statements of one PL/pgSQL call in the transaction of its session.</summary>
internal sealed class SessionPlHost(PgSession session, RoutineCall call) : IPlHost, IPlSession, IDisposable
{
    /// <summary>No client can give a savepoint this name.</summary>
    private const string Savepoint = "\0exception";

    /// <summary>A longer notice is sent at once, even if its statement may be retried.</summary>
    private const int MaxHeldChars = 4096;

    private const int MaxCallers = 32;

    private static readonly ConditionalWeakTable<PlSql, StrongBox<CachedText?>> Cached = [];

    private readonly PgTransaction _transaction = session.Transaction;
    private SqlHost? _host;
    private PgContext? _context;
    private long _schemaVersion, _lastStatement = Environment.TickCount64;

    public PgContext Context => _context ??= Open();

    public IPlSession Session => this;

    public IEnumerable<string> Callers => session.PlPgSql.Calls.Skip(1).Take(MaxCallers).Select(caller => caller.Location);

    public ValueTask PauseIfDueAsync()
    {
        Context.Host.CheckDeadline();
        if (Environment.TickCount64 - _lastStatement > PlLimits.ComputingSeconds * 1000 && _transaction.Settings.Timeout("statement_timeout") is null)
        {
            throw PgError.Of("57014", $"canceling statement because PL/pgSQL has run no SQL for {PlLimits.ComputingSeconds} s: "
                + "look for an endless loop, or set statement_timeout to allow more");
        }

        return session.PlPgSql.YieldIfDueAsync();
    }

    public void Hold(long bytes) => session.PlPgSql.Hold(bytes);

    public ValueTask<PlResult> RunAsync(PlSql sql, PgType[] types, object?[] values, Func<PlValue, bool> take) =>
        RunAsync(new PgPrepared(sql.Statement, types, null) { Cached = CachedTextOf(sql) }, values, take);

    public async ValueTask<PlResult> RunAsync(string text, PgType[] types, object?[] values, Func<PlValue, bool> take)
    {
        var (bytes, result) = ((long)text.Length * PgParser.CostOfChar, default(PlResult));
        Hold(bytes);
        try
        {
            var cached = types is [] ? null : session.Parts.Statements.Find(text);
            var statements = cached?.Statement is { } known ? [known] : PgParser.Parse(text);
            if (types is not [] && statements is [var only]) cached ??= session.Parts.Statements.Add(text, only);
            foreach (var (index, statement) in statements.Index())
            {
                var prepared = new PgPrepared(statement, [.. types], null) { Cached = cached?.Statement is null ? null : cached };
                result = await RunAsync(prepared, values, index == statements.Count - 1 ? take : static _ => true).ConfigureAwait(false);
            }

            return result;
        }
        finally
        {
            Hold(-bytes);
        }
    }

    /// <summary>A client that does not read holds up the routine, so notices do not pile up.</summary>
    public ValueTask NoticeAsync(string level, string state, string message, SqlDiagnostics fields)
    {
        var channel = session.Channel!;
        session.Routines.Notify(() => channel.Replies.Report(level, state, message, fields), isLarge: message.Length + fields.Length > MaxHeldChars);
        return channel.Replies.Written.IsEmpty ? default : channel.FlushAsync();
    }

    public async ValueTask BeginSubtransactionAsync()
    {
        await _transaction.Large.SpillIfFullAsync(session.Caller, isSavepoint: true, call.Cancellation).ConfigureAwait(false);
        _transaction.Save(Savepoint);
    }

    public async ValueTask EndSubtransactionAsync(bool isUndone)
    {
        var number = _transaction.Release(Savepoint, isUndone);
        if (!isUndone) return;
        _transaction.Release(Savepoint, isUndone: false);
        session.Audit.RollBack(number);
        await session.ClosePortalsAsync(portal => portal.Savepoint >= number).ConfigureAwait(false);
        Refresh();
    }

    public async ValueTask EndTransactionAsync(bool commits, bool chains)
    {
        if (!call.MayEndTransaction || session.IsInImplicitBlock) throw PgError.Of("2D000", "invalid transaction termination");
        if (_transaction.HasSavepoints) throw PgError.Of("2D000", $"cannot {(commits ? "commit" : "roll back")} while a subtransaction is active");
        var (before, began) = (_transaction.Settings, Environment.TickCount64);
        await session.ClosePortalsAsync(portal => PlCursors.IsCursor(portal) && !(commits ? portal.IsWithHold : portal.IsHeld)).ConfigureAwait(false);
        if (commits) await session.CommitAsync().ConfigureAwait(false);
        else _transaction.RollBack();
        session.Audit.RollBack();
        await _transaction.DiscardStagesAsync().ConfigureAwait(false);
        await _transaction.Locks.TellReleasesAsync().ConfigureAwait(false);
        await session.CheckRightsAsync().ConfigureAwait(false);
        _transaction.ForbidReplay();
        foreach (var mode in chains ? [PgSettings.Isolation, "transaction_read_only"] : Array.Empty<string>())
            _transaction.Set(settings => settings.With(mode, before[mode]), isLocal: true);
        _lastStatement += Environment.TickCount64 - began;
        Dispose();
    }

    public IRowSpill OpenSpill(int width) => new Spill(new ScratchFile(session.Parts.Sql.ScratchFolder), width);

    public ValueTask<string> OpenCursorAsync(string? name, PgType rowType, object?[][] rows, bool isForwardOnly, bool isPinned) =>
        session.PlPgSql.Cursors.OpenAsync(name, rowType, rows, isForwardOnly, isPinned);

    public ValueTask<(PlValue Row, long Count)> FetchAsync(string name, FetchDirection direction, long count) =>
        session.PlPgSql.Cursors.FetchAsync(name, direction, count);

    public ValueTask CloseCursorAsync(string name, bool isPinned) => session.PlPgSql.Cursors.CloseAsync(name, isPinned);

    public void Dispose()
    {
        _host?.Dispose();
        (_host, _context) = (null, null);
    }

    /// <summary>Expressions need a catalog and a deadline, but no snapshot.</summary>
    private PgContext Open()
    {
        _schemaVersion = session.Parts.Statements.SchemaVersion();
        _host = TransactionHosts.Open(session.Parts, session.Caller, call.Declaration.Name, _transaction.Pending, call.Cancellation);
        return _transaction.ContextOf(_host);
    }

    private void Refresh()
    {
        var isCurrent = _context is not null && ReferenceEquals(_context.Settings, _transaction.Settings) && _context.Began == _transaction.Began
            && ReferenceEquals(_context.Pending.Schema?.Changes, _transaction.Pending.Schema?.Changes)
            && ReferenceEquals(_context.Pending.Temporary?.Overlay, _transaction.Pending.Temporary?.Overlay);
        if (!isCurrent || _schemaVersion != session.Parts.Statements.SchemaVersion()) Dispose();
    }

    /// <summary>A statement enters the shared cache when it runs for the second time, which most statements of DO blocks never do.</summary>
    private CachedText? CachedTextOf(PlSql sql)
    {
        if (Cached.TryGetValue(sql, out var known))
            return known.Value is { IsEvicted: false } text ? text : known.Value = session.Parts.Statements.Add(sql, sql.Statement);
        Cached.TryAdd(sql, new());
        return null;
    }

    private async ValueTask<PlResult> RunAsync(PgPrepared prepared, object?[] values, Func<PlValue, bool> take)
    {
        try
        {
            var result = await session.Runner.RunNestedAsync(prepared, values, call.Cancellation).ConfigureAwait(false);
            await using (result.ConfigureAwait(false))
            {
                var (type, count) = (result.Columns is { } columns ? PlRows.TypeOf(columns) : null, 0L);
                while (type is not null && await result.NextAsync().ConfigureAwait(false) is { } row)
                {
                    count++;
                    if (!take(new PlValue(row[..type.Fields.Length], type))) break;
                }

                if (result.Tag is { } tag && long.TryParse(tag.AsSpan(tag.LastIndexOf(' ') + 1), CultureInfo.InvariantCulture, out var tagged))
                    count = tagged;
                return new PlResult(type, count, result.Bound?.Lowering.OutputArguments);
            }
        }
        finally
        {
            Refresh();
            _lastStatement = Environment.TickCount64;
        }
    }

    private sealed class Spill(ScratchFile file, int width) : IRowSpill
    {
        private readonly RowList _rows = new(file);

        public void Add(object?[] row) => _rows.Add(new RowVersions(null, null, row[..width]));

        public IEnumerable<object?[]> ReadAll() => _rows;

        public void Dispose() => file.Dispose();
    }
}
