using Harper.Core.Residency;
using Harper.Tests.Histories;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Sends one transaction statement by statement, with pauses, and records the answers. It fails on an error that nothing explains.</summary>
/// <param name="nextEvent">Orders the requests and answers of all clients.</param>
internal sealed class SqlClient(SimulatedCluster cluster, SimulatedServer server, SqlTransaction transaction, Func<int> nextEvent)
{
    private const string UnknownOutcome = "40003";
    private const int EndingPauseMs = 600;

    /// <summary>A conflict, a deadlock, or a node that cannot reach the leader in time.</summary>
    private static readonly string[] Retryable = ["40001", "40P01", "57P03"];

    private readonly int[] _pausesMs = cluster.Setup.Vary<int[]>("SQL pauses", [0, 0, 5, 30, 30, 300, 2000], [0, 5, 30, 100], [30, 300]);

    private readonly SqlProtocol[] _protocols =
        cluster.Setup.Pick<SqlProtocol[]>("SQL protocols", [SqlProtocol.Simple, SqlProtocol.Simple, SqlProtocol.Extended], [SqlProtocol.Prepared]);

    /// <summary>Some clients never pause, and so overtake the others.</summary>
    private readonly bool _pauses = cluster.Chance.Next(3) > 0;
    private readonly Random _chance = new(cluster.Chance.Next());
    private readonly SimulatedConnection _connection = server.Rent();

    /// <summary>For each savepoint, the number of statements before it.</summary>
    private readonly Stack<int> _savepoints = [];

    /// <summary>Called when the client pauses before it ends its transaction.</summary>
    public Action? OnPause { get; init; }

    public async Task RunAsync()
    {
        if (_connection.TimeoutMs != transaction.TimeoutMs)
            await SendAsync(new SqlStatement($"SET statement_timeout = {_connection.TimeoutMs = transaction.TimeoutMs}"));
        transaction.Began = nextEvent();
        if (transaction.Mode == SqlMode.Autocommit) transaction.Done.Add(await CommitAsync(transaction.Plan[0]));
        else await EndAsync(await RunBlockAsync() ? transaction.Ending : SqlEnding.Rollback);
        transaction.Ended = nextEvent();
        if (transaction is { Mode: SqlMode.Autocommit, Outcome: TransactionOutcome.Aborted }) transaction.Done.Clear();
        _connection.IsIdle = transaction.Ending != SqlEnding.Disconnect;
    }

    /// <summary>Returns false if the transaction has failed.</summary>
    private async Task<bool> RunBlockAsync()
    {
        if ((await SendAsync(new SqlStatement(transaction.Opening))).Answer.State is not null) return false;
        foreach (var statement in transaction.Plan)
        {
            if (await TryAsync(statement)) continue;
            var mayGoOn = _savepoints.Count > 0 && statement != SqlStatement.Savepoint && statement != SqlStatement.Release;
            if (!mayGoOn || !await TryAsync(SqlStatement.RollBackToSavepoint)) return false;
        }

        return true;
    }

    private async Task<bool> TryAsync(SqlStatement statement)
    {
        var done = await SendAsync(statement);
        if (done.Answer.State is not null) return false;
        transaction.Done.Add(done);
        if (statement == SqlStatement.Savepoint) _savepoints.Push(transaction.Done.Count);
        if (statement == SqlStatement.Release) _savepoints.Pop();
        if (statement == SqlStatement.RollBackToSavepoint) transaction.Done[_savepoints.Peek()..].ForEach(undone => undone.UndoneAt ??= done.Ended);
        return true;
    }

    private async Task EndAsync(SqlEnding ending)
    {
        // Meanwhile others run into its locks, or change what it has read.
        if (cluster.Setup.Has(Feature.Swarm) && _chance.Next(3) == 0)
        {
            OnPause?.Invoke();
            await cluster.Calls.WaitAsync(() => false, EndingPauseMs);
        }

        if (ending == SqlEnding.Commit) await CommitAsync(new SqlStatement("COMMIT") { Errors = [.. ErrorsOfCommit(), .. transaction.CommitErrors] });
        else if (transaction.Ending == SqlEnding.Disconnect) _connection.Close();
        else await SendAsync(new SqlStatement("ROLLBACK"));
    }

    /// <summary>Locks keep constraints from failing this late. The manual names the exception.</summary>
    private string[] ErrorsOfCommit() => transaction.HasSnapshot && transaction.Done.Exists(done => done.Statement is SqlStatement.Ddl) ? ["23505"] : [];

    /// <summary>After DDL, a write is checked only against the snapshot. Only in <c>parent</c> can that hide a duplicate.</summary>
    private bool HasUncheckedParent() => transaction.HasSnapshot && transaction.Done
        .SkipWhile(done => done.Statement is not SqlStatement.Ddl)
        .Any(done => done.UndoneAt is null && done.Statement.Text.Split(' ') is ["INSERT", "INTO", "parent", ..] or ["UPDATE", "parent", ..]);

    private async Task<Executed> CommitAsync(SqlStatement statement)
    {
        var done = await SendAsync(statement with { Errors = [.. statement.Errors, UnknownOutcome] });
        transaction.CommitBegan = done.Began;
        transaction.Outcome = done.Answer.State switch
        {
            null => TransactionOutcome.Committed,
            UnknownOutcome or SqlAnswer.ConnectionLost => TransactionOutcome.Unknown,
            _ => TransactionOutcome.Aborted,
        };
        return done;
    }

    private async Task<Executed> SendAsync(SqlStatement statement)
    {
        if (_pauses && _pausesMs[_chance.Next(_pausesMs.Length)] is > 0 and var pause) await cluster.Calls.WaitAsync(() => false, pause);
        var began = nextEvent();
        if (cluster.Trace is not null) cluster.Note($"{_connection.Name} {began}: {statement.Text}");
        var answer = await _connection.AskAsync(statement, _protocols[_chance.Next(_protocols.Length)]);
        var done = new Executed(statement, answer, began, nextEvent());
        if (cluster.Trace is not null) cluster.Note($"{_connection.Name} {done}");
        cluster.Observe(answer.Rows.Count + (uint)StableHash.Of(answer.State ?? answer.Text));
        if (answer.State == "40P01") cluster.Reach(Branch.SqlDeadlock);
        if (answer.State == "57014") cluster.Reach(Branch.SqlTimedOut);
        if (answer.State is { } state && !IsExpected(statement, state))
        {
            var log = string.Join('\n', server.Process.Log.Lines);
            Assert.Fail($"{statement.Text.Split(' ')[0]} fails unexpectedly: {answer.Text}\n{_connection.Name} {done}\n{log}");
        }
        return done;
    }

    private bool IsExpected(SqlStatement statement, string state) => Retryable.Contains(state) || statement.Errors.Contains(state) || state switch
    {
        SqlAnswer.ConnectionLost => server.HasEnded,
        "57014" => transaction.TimeoutMs > 0,
        "55P03" => transaction.HasLockTimeout,

        // A large transaction sends its buffered rows to the leader at a savepoint, or before a further write or a rewrite.
        "23505" when statement == SqlStatement.Savepoint => ErrorsOfCommit().Contains(state),
        "23505" => statement.Text.Split(' ')[0] is "INSERT" or "UPDATE" or "DELETE" or "ALTER" && HasUncheckedParent(),

        // An edge cannot cascade in tables that have just become strongly consistent.
        "0A000" when server.Node is { Role: NodeRole.Edge, Engine.Catalog.HasLocalLocks: false } => statement.Text.Split(' ')[0] is "COMMIT" or "DELETE",

        // A published table that another one references cannot be altered after a write in the same transaction.
        "0A000" => cluster.Setup.Has(Feature.Publications) && transaction.Mode != SqlMode.Autocommit
            && statement is SqlStatement.Ddl && statement.Text.Contains(" parent", StringComparison.Ordinal),
        "53100" => cluster.Setup.Has(Feature.FullDisk | Feature.ReadErrors),
        _ => false,
    };
}
