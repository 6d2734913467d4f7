using Harper.Tests.Histories;

namespace Harper.Tests.Simulation;

internal enum SqlMode { Autocommit, ReadCommitted, RepeatableRead, Serializable }

internal enum SqlEnding { Commit, Rollback, Disconnect }

/// <summary>What a client plans to send, and what it was told. Times are numbers of events.</summary>
internal sealed class SqlTransaction(SqlMode mode, List<SqlStatement> plan)
{
    public SqlMode Mode => mode;

    public List<SqlStatement> Plan => plan;

    public SqlEnding Ending { get; init; }

    public bool IsReadOnly { get; init; }

    /// <summary>It accepts stale rows.</summary>
    public bool ReadsLocally { get; init; }

    public bool HasLockTimeout { get; init; }

    /// <summary>Its <c>statement_timeout</c>, or 0. A commit that is cancelled must have no effect.</summary>
    public int TimeoutMs { get; set; }

    /// <summary>The SQLSTATEs that a replicated change can cause as late as the commit.</summary>
    public string[] CommitErrors { get; init; } = [];

    public bool HasSnapshot => mode >= SqlMode.RepeatableRead;

    /// <summary>The statements that have succeeded, and an autocommit statement with an unknown outcome.</summary>
    public List<Executed> Done { get; } = [];

    public TransactionOutcome Outcome { get; set; } = TransactionOutcome.Aborted;

    public int Began { get; set; }

    public int CommitBegan { get; set; }

    public int Ended { get; set; }

    public string Opening => "BEGIN ISOLATION LEVEL "
        + mode switch { SqlMode.Serializable => "SERIALIZABLE", SqlMode.RepeatableRead => "REPEATABLE READ", _ => "READ COMMITTED" }
        + (IsReadOnly ? " READ ONLY" : "")
        + (ReadsLocally ? "; SET LOCAL harper.read = local" : "")
        + (HasLockTimeout ? "; SET LOCAL lock_timeout = 300" : "");

    /// <summary>The statements whose effects last, or may last.</summary>
    public IEnumerable<Executed> Kept => Done.Where(done => Outcome != TransactionOutcome.Aborted && done.UndoneAt is null);

    /// <summary>The earlier statements whose effects one statement must see.</summary>
    public IEnumerable<Executed> VisibleTo(Executed reader) => Done.TakeWhile(done => done != reader).Where(done => !(done.UndoneAt < reader.Began));

    /// <summary>The statement must see all that was committed before this time.</summary>
    public int FreshSince(Executed reader) => ReadsLocally ? 0 : HasSnapshot ? Began : reader.Began;

    public override string ToString()
    {
        var statements = string.Join("; ", plan.Select(statement => statement is SqlStatement.Audit or OrderStatement.ReadAll ? "audit" : statement.Text));
        var text = mode == SqlMode.Autocommit ? statements : $"{Opening}; {statements}; {Ending.ToString().ToUpperInvariant()}";
        return TimeoutMs == 0 ? text : $"{text} (with a timeout of {TimeoutMs} ms)";
    }
}

internal sealed class Executed(SqlStatement statement, SqlAnswer answer, int began, int ended)
{
    public SqlStatement Statement => statement;

    public SqlAnswer Answer => answer;

    public int Began => began;

    public int Ended => ended;

    /// <summary>When it was rolled back to a savepoint.</summary>
    public int? UndoneAt { get; set; }

    public override string ToString() => $"{began}-{ended} {statement.Text} => {answer}";
}
