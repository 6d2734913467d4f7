using System.IO.Pipelines;
using System.Security.Cryptography;
using Harper.Core.Operations;
using Harper.Core.Postgres;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Answers the messages of one client that has logged in: simple queries, and the steps of extended ones.</summary>
internal sealed class PgConversation(PgServer server, PgChannel channel, PgSession session)
{
    /// <summary>A listener is silent by design, so only TCP keepalive detects a lost client. This is the longest wait of a timer.</summary>
    private static readonly TimeSpan ListenerPatience = TimeSpan.FromDays(49);

    private readonly PgReplies _replies = channel.Replies;
    private readonly PgTransaction _transaction = session.Transaction;
    private readonly PgExecution _execution = new(session, channel);
    private readonly ReplicationCommands? _replication = session.IsReplication ? new(session, channel) : null;
    private readonly StatementCache _statements = server.Parts.Statements;
    private readonly CancellationTokenSource _leaving = new(), _ending = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PgParameters _unnamedParameters = new();
    private PgPortal? _unnamed;
    private PgSettings? _reported;
    private PgMessage? _ahead;
    private string _text = "";
    private bool _skipsToSync, _isReady;

    /// <summary>Whoever knows it may cancel the running statement.</summary>
    public int Secret { get; } = RandomNumberGenerator.GetInt32(int.MinValue, int.MaxValue);

    public PgSession Session => session;

    public Task Ended => _ended.Task;

    private bool HoldsAnything => _transaction.HoldsAnything || session.HasOpenRows;

    private bool MayLeave => _isReady && !HoldsAnything;

    private bool MayNotify => session.Notifications.IsListening && _isReady && !_transaction.IsInBlock;

    public static PgFarewell SentAway() => new("57P01", "terminating connection because the node stops or leaves its cluster: connect to another one");

    public async Task RunAsync()
    {
        try
        {
            Attach();
            session.Notifications.Wake = () => Task.Run(channel.Wake);
            _replies.Welcome(_transaction.Settings.ProcessId, Secret);
            await session.Merges.WarnDumpAsync().ConfigureAwait(false);
            await ReadyAsync().ConfigureAwait(false);
            using var onEnd = _ending.Token.Register(channel.Wake);
            using var onLeave = _leaving.Token.Register(channel.Wake);
            while (true)
            {
                if (MayNotify) await NotifyAsync().ConfigureAwait(false);
                if (_ahead is null && !channel.HasReceived)
                {
                    channel.Take(await ReceiveAsync().ConfigureAwait(false));
                    if (!channel.HasReceived) continue;
                }

                var message = _ahead ?? await NextAsync().ConfigureAwait(false);
                if (message.Kind == 'X') return;
                if (_ending.IsCancellationRequested || (MayLeave && server.WhyNoClients is not null)) throw SentAway();
                (_ahead, _isReady, _skipsToSync) = (null, false, _skipsToSync && message.Kind != 'S');
                if (_skipsToSync) continue;
                var (isWhole, isFlush) = (message.Kind is 'Q' or 'S' or 'F', message.Kind == 'H');
                try
                {
                    await StepAsync(message).ConfigureAwait(false);
                }
                catch (Exception failure) when (failure is not (IOException or PgFarewell))
                {
                    await FailAsync(failure).ConfigureAwait(false);
                    _skipsToSync = !isWhole;
                }

                if (isWhole) await ReadyAsync().ConfigureAwait(false);
                else if (_skipsToSync || _replies.IsFull || isFlush) await channel.FlushAsync().ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The listener has aborted the connection.
            throw new EndOfStreamException();
        }
        catch (PgFarewell) when (session.IsTerminated)
        {
            throw PgSession.Terminated();
        }
        catch (PgFarewell idle) when (_isReady && _transaction.IsInBlock && PgError.StateOf(idle.Reason) == "57P05"
            && _transaction.Settings.Timeout("idle_in_transaction_session_timeout") is not null)
        {
            throw new PgFarewell("25P03", "terminating connection due to idle-in-transaction timeout");
        }
        finally
        {
            _replication?.ReleaseSnapshot();
            await session.DisposeAsync().ConfigureAwait(false);
            _ended.SetResult();
        }
    }

    /// <summary>Runs the statements of an HTTP request like one simple query, and ends the session.</summary>
    public async Task RunAsync(PostgresRequest request)
    {
        try
        {
            Attach();
            var statements = Parse(JsonParameters.WithoutZero(request.Text));
            PgRequests.Check(request, statements, _replies);
            session.IsInImplicitBlock = statements.Count > 1;
            foreach (var (place, statement) in statements.Index())
            {
                _ending.Token.ThrowIfCancellationRequested();
                session.Cancellation.ThrowIfCancellationRequested();
                var prepared = new PgPrepared(statement, [], null);
                if (request.Parameters.Length > 0)
                {
                    await _execution.PrepareAsync("", prepared).ConfigureAwait(false);
                    prepared = session.Prepared("");
                }

                var portal = new PgPortal(prepared, context => JsonParameters.Decode(request.Parameters, prepared.Types, context), [])
                {
                    DescribesItself = true,
                };
                await session.AddAsync("", portal).ConfigureAwait(false);

                // A write must not commit before its rows are known to fit into the response.
                var mayCommit = statement is not (PgStatement.Write { Returning.Count: > 0 } or PgStatement.Execute);
                await RunAsync(portal, long.MaxValue, isLast: mayCommit && place == statements.Count - 1).ConfigureAwait(false);
                if (!mayCommit && place == statements.Count - 1 && !_transaction.IsInBlock)
                    await session.CommitAsync().ConfigureAwait(false);
            }

            if (_transaction.IsInBlock)
                throw PgError.Of("25000", "the open transaction was rolled back: send BEGIN and COMMIT in the same request");
        }
        catch (OperationCanceledException)
        {
            if (session.IsTerminated) throw PgSession.Terminated();
            throw _ending.IsCancellationRequested ? SentAway() : session.TakeCancellation();
        }
        finally
        {
            await session.DisposeAsync().ConfigureAwait(false);
            _ended.SetResult();
        }
    }

    /// <summary>Safe for any thread.</summary>
    /// <param name="isAtOnce">False: after its transaction.</param>
    public void End(bool isAtOnce)
    {
        _ = (isAtOnce ? _ending : _leaving).CancelAsync();
        if (isAtOnce) session.Cancel();
    }

    /// <summary>Rolls back and closes the connection. Safe for any thread.</summary>
    public void Terminate()
    {
        session.MarkTerminated();
        End(isAtOnce: true);
    }

    private void Attach()
    {
        session.Channel = channel;
        session.RunNestedUtility = _execution.RunNestedAsync;
        channel.Ending = _ending.Token;
        _replies.MinimumLevel = () => _transaction.Settings["client_min_messages"];
    }

    private async ValueTask NotifyAsync()
    {
        session.Notifications.EndIfMissed();
        if (!session.Notifications.HasUnread) return;
        await session.Notifications.DeliverAsync(channel).ConfigureAwait(false);
        await channel.FlushAsync().ConfigureAwait(false);
        if (session.Notifications.HasUnread) channel.Wake();
    }

    private TimeSpan Patience()
    {
        var patience = HoldsAnything ? server.Parts.Limits.Holding : MayNotify ? ListenerPatience : server.Parts.Limits.Idle;
        var own = _transaction.IsInBlock ? _transaction.Settings.Timeout("idle_in_transaction_session_timeout") : null;
        return own < patience ? own.Value : patience;
    }

    private ValueTask<ReadResult> ReceiveAsync() =>
        _ending.IsCancellationRequested || (_leaving.IsCancellationRequested && MayLeave) ? throw SentAway() : channel.ReceiveAsync(Patience());

    private ValueTask<PgMessage> NextAsync() =>
        channel.TryRead() is { } message ? new(message) : channel.ReadAsync(Patience(), hasKind: true, MayLeave ? _leaving.Token : default);

    private ValueTask FailAsync(Exception failure)
    {
        if (failure is OperationCanceledException && _ending.IsCancellationRequested) throw SentAway();
        _replies.Error(server.ErrorOf(failure is OperationCanceledException ? session.TakeCancellation() : failure), _text, isFatal: false);
        _transaction.Fail();
        if (_transaction.IsInBlock) return default;
        session.Audit.RollBack();
        return session.ClosePortalsOfTransactionAsync();
    }

    private ValueTask StepAsync(PgMessage message) => message.Kind switch
    {
        'Q' => QueryAsync(message.Text()),
        'P' => ParseAsync(message.Name(), message.Text(), message.List(message.Int32)),
        'B' => BindAsync(message),
        'D' => Describe(IsPortal(message), message.Name()),
        'E' => ExecuteAsync(session.Portal(message.Name()), message.Int32()),
        'C' => CloseAsync(IsPortal(message), message.Name()),
        'S' => _transaction.IsInBlock ? default : session.CommitAsync(),
        'F' => throw PgError.NotServed("a fast-path function call"),

        // What is left of a COPY that has failed is passed over.
        'H' or 'd' or 'c' or 'f' => default,
        _ => throw new PgFarewell("08P01", $"invalid frontend message type {(int)message.Kind}"),
    };

    private static bool IsPortal(PgMessage message) =>
        message.Letter() switch { 'P' => true, 'S' => false, _ => throw PgError.Protocol("invalid message subtype") };

    private async ValueTask ReadyAsync()
    {
        if (!_transaction.IsInBlock)
        {
            await session.ClosePortalsOfTransactionAsync().ConfigureAwait(false);
            _unnamed?.Reset(null!, []);
            _unnamedParameters.Clear();
        }

        foreach (var name in ReferenceEquals(_reported, _transaction.Settings) ? [] : PgSettings.Reported)
            if (_transaction.Settings[name] != _reported?[name]) _replies.Parameter(name, _transaction.Settings[name]);
        (_reported, _isReady, _text) = (_transaction.Settings, true, "");
        session.IsInImplicitBlock = false;
        session.Release();
        if (!_transaction.IsInBlock) await _transaction.DiscardStagesAsync().ConfigureAwait(false);
        await _transaction.Locks.TellReleasesAsync().ConfigureAwait(false);
        session.Activity.BecomeIdle(_transaction);
        if (MayNotify) await session.Notifications.DeliverAsync(channel).ConfigureAwait(false);
        _replies.Ready(_transaction.HasFailed ? 'E' : _transaction.IsInBlock ? 'T' : 'I');
        await channel.FlushAsync().ConfigureAwait(false);
    }

    private List<PgStatement> Parse(string text)
    {
        session.Hold((long)text.Length * PgParser.CostOfChar);
        return PgParser.Parse(_text = text);
    }

    private async ValueTask QueryAsync(string text)
    {
        if (_replication is not null && await _replication.TryRunAsync(text, _leaving.Token).ConfigureAwait(false)) return;
        var extracted = LiteralExtractor.Extract(text);
        if (CachedQuery(text, extracted) is not { } prepared)
        {
            await ParseAndRunAsync(text).ConfigureAwait(false);
            if (extracted is not null) _statements.NoteSuccess(extracted.Text);
            return;
        }

        var portal = new PgPortal(prepared, _ => extracted?.Values ?? [], []) { DescribesItself = true };
        await session.AddAsync("", portal).ConfigureAwait(false);
        await RunAsync(portal, long.MaxValue, isLast: true).ConfigureAwait(false);
    }

    /// <summary>Returns null if a simple query has to be parsed.</summary>
    private PgPrepared? CachedQuery(string text, ParameterizedText? extracted)
    {
        if (extracted is null) return _statements.Find(text)?.Statement is { Parameters: 0 } command ? new PgPrepared(command, [], null) : null;
        if (_statements.FindParameterized(extracted.Text) is not { Statement: { } statement } cached) return null;
        var prepared = new PgPrepared(statement, extracted.Types, null) { Cached = cached, WithLiterals = text };
        return _statements.Find(prepared, session, _transaction.Settings) is { IsUncacheable: false } ? prepared : null;
    }

    /// <summary>All statements of one query are one transaction, unless they say otherwise.</summary>
    private async ValueTask ParseAndRunAsync(string text)
    {
        var statements = Parse(text);
        session.IsInImplicitBlock = statements.Count > 1;
        if (statements is [PgStatement.Command or PgStatement.Set]) _statements.Add(text, statements[0]);
        foreach (var (place, statement) in statements.Index())
        {
            var portal = new PgPortal(new PgPrepared(statement, [], null), _ => [], []) { DescribesItself = true };
            await session.AddAsync("", portal).ConfigureAwait(false);
            await RunAsync(portal, long.MaxValue, isLast: place == statements.Count - 1).ConfigureAwait(false);
            if (_replies.IsFull) await channel.FlushAsync().ConfigureAwait(false);
        }
    }

    private async ValueTask ParseAsync(string name, string text, int[] oids)
    {
        if (name.Length == 0) session.Forget(name);
        var cached = _statements.Find(_text = text);
        var statement = cached?.Statement
            ?? (Parse(text) is [var only] ? only : throw PgError.Syntax("cannot insert multiple commands into a prepared statement"));
        var types = Array.ConvertAll(oids, oid => oid == 0 ? PgType.Unknown : PgType.Find(oid) ?? PgType.Numbered(oid));
        var given = new PgPrepared(statement, types, null) { Cached = cached ?? _statements.Add(text, statement) };
        await _execution.PrepareAsync(name, given).ConfigureAwait(false);
        _replies.Bare(PgReplies.Parsed);
    }

    private async ValueTask BindAsync(PgMessage message)
    {
        var (bytes, name) = (message.Rest.Length, message.Name());
        var prepared = PreparedOf(message);
        if (name is "") await session.ClosePortalAsync(name).ConfigureAwait(false);
        var parameters = name is "" ? _unnamedParameters : new PgParameters();
        var portal = name is "" ? _unnamed ??= new(prepared, parameters.Decoder, []) : new(prepared, parameters.Decoder, []);
        parameters.Read(message, prepared.Types);
        portal.Reset(prepared, message.Formats());
        portal.Bytes = (long)bytes * PgParser.CostOfChar / 4;
        session.Add(name, portal);
        _replies.Bare(PgReplies.Bound);
    }

    private PgPrepared PreparedOf(PgMessage message) => session.Prepared(message.Name(stackalloc char[64]));

    private ValueTask Describe(bool isPortal, string name)
    {
        var portal = isPortal ? session.Portal(name) : null;
        var prepared = portal?.Prepared ?? session.Prepared(name);
        if (portal is null) _replies.Types(prepared.Types);
        _replies.Describe(portal?.Columns ?? prepared.Columns, portal?.Formats ?? []);
        return default;
    }

    /// <summary>
    /// A write that is followed by Sync commits before it answers, so it can run again unseen. No client waits for an answer before its next message.
    /// </summary>
    private ValueTask ExecuteAsync(PgPortal portal, int most) =>
        portal.Prepared.Statement is PgStatement.Insert or PgStatement.Change && !_transaction.IsInBlock ? ReadAheadAndRunAsync(portal, most)
            : RunAsync(portal, most > 0 ? most : long.MaxValue, isLast: false);

    private async ValueTask ReadAheadAndRunAsync(PgPortal portal, int most)
    {
        _ahead = await NextAsync().ConfigureAwait(false);
        await RunAsync(portal, most > 0 ? most : long.MaxValue, isLast: _ahead.Kind == 'S').ConfigureAwait(false);
    }

    private ValueTask RunAsync(PgPortal portal, long most, bool isLast)
    {
        _text = portal.Prepared.Text;
        server.CountStatement();
        session.Activity.Begin(_text, _transaction);
        return _execution.RunAsync(portal, most, isLast);
    }

    private async ValueTask CloseAsync(bool isPortal, string name)
    {
        if (isPortal) await session.ClosePortalAsync(name).ConfigureAwait(false);
        else session.Forget(name);
        _replies.Bare(PgReplies.Closed);
    }
}
