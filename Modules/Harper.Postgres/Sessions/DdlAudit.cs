using Harper.Actors.Operations;
using Harper.Core.Operations;
using Harper.Core.Sql.Postgres;
using static Harper.Core.Sql.Postgres.PgDefinition;

namespace Harper.Actors.Postgres;

/// <summary>Writes one audit line for each DDL statement of a session, once its transaction has decided the outcome.</summary>
internal sealed class DdlAudit(PgSession session)
{
    private const int MaxPending = 1000;

    private readonly AuditLog _log = session.Parts.Audit;
    private readonly List<(AuditEvent Event, long Savepoint)> _pending = [];

    public bool HasPending => _pending.Count > 0;

    public AuditEvent EventOf(string action, string target) =>
        new(session.Transaction.Settings.User, AuditSource.Of("postgres", session.Remote.Address), action, target);

    public async Task<string> RecordAsync(PgDefinition statement, Task<string> running)
    {
        if (statement is Maintain) return await running.ConfigureAwait(false);
        var audited = EventOf(statement.Tag, $"database={session.Transaction.Settings.Database} name={NamesOf(statement)}");
        try
        {
            var tag = await running.ConfigureAwait(false);
            if (_pending.Count < MaxPending) _pending.Add((audited, session.Transaction.LastSavepoint));
            else _log.Write(audited, AuditOutcome.Unknown);
            return tag;
        }
        catch (Exception failure)
        {
            Fail(audited, failure);
            throw;
        }
    }

    public void Commit()
    {
        foreach (var (audited, _) in _pending) _log.Write(audited, AuditOutcome.Success);
        _pending.Clear();
    }

    public void FailCommit(Exception failure)
    {
        foreach (var (audited, _) in _pending) Fail(audited, failure);
        _pending.Clear();
    }

    /// <param name="savepoint">The number of the savepoint after which statements are undone; 0: all are.</param>
    public void RollBack(long savepoint = 0)
    {
        if (_pending.Count == 0) return;
        foreach (var (audited, _) in _pending.Where(entry => entry.Savepoint >= savepoint)) _log.Write(audited, AuditOutcome.RolledBack);
        _pending.RemoveAll(entry => entry.Savepoint >= savepoint);
    }

    public void Fail(AuditEvent audited, Exception failure)
    {
        var state = failure is OperationError error ? PgError.StateOf(error) : null;
        _log.Write(audited, state switch { "42501" => AuditOutcome.Denied, "40003" => AuditOutcome.Unknown, _ => AuditOutcome.Failed }, state);
    }

    /// <summary>Only names are logged, because the constants of a statement may be secrets.</summary>
    private static string NamesOf(PgDefinition statement)
    {
        List<PgName[]> paths = statement switch
        {
            CreateTable create => [create.Name],
            CreateTableAs create => [create.Name],
            CreateIndex create => [create.Table],
            CreateSequence create => [create.Name],
            CreateEnum create => [create.Name],
            CreateView create => [create.Name],
            CreateDatabase create => [[new PgName(create.Name)]],
            Alter alter => [alter.Name],
            Comment comment => [comment.Name],
            Drop drop => drop.Objects,
            Truncate truncate => truncate.Objects,
            _ => [],
        };
        return string.Join(',', paths.Select(path => string.Join('.', path)));
    }
}
