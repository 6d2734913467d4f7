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
        new(session.Transaction.Settings.User, session.Source ?? AuditSource.Of("postgres", session.Remote.Address), action, target);

    public async Task<string> RecordAsync(PgDefinition statement, PgDefining defining)
    {
        if (statement is Maintain) return await defining.RunAsync().ConfigureAwait(false);
        var audited = EventOf(statement.Tag, $"database={Quote(session.Transaction.Settings.Database)} name={NamesOf(statement)}{DetailsOf(statement)}");
        try
        {
            var tag = await defining.RunAsync().ConfigureAwait(false);
            if (defining.IsTemporary) return tag;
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
        var state = failure switch { OperationError error => PgError.StateOf(error), OperationCanceledException => "57014", _ => null };
        _log.Write(audited, state switch { "42501" => AuditOutcome.Denied, "40003" => AuditOutcome.Unknown, _ => AuditOutcome.Failed }, state);
    }

    private static string Quote(string? name) => AuditedOperations.Quote(name);

    private static string Quote(PgName name) => AuditedOperations.Quote(name.Value, isInPath: true);

    private static string DetailsOf(PgDefinition statement) => statement switch
    {
        CreateIndex { Name: { } index } => $" index={Quote(index)}",
        RoutineDefinition.RenameRoutine rename => DetailOf(rename.Step),
        RoutineDefinition.SetOwner change => $" owner={Quote(change.Owner)}",
        RoutineDefinition.SetPrivilege change => $" users={string.Join(',', change.Users.Select(Quote))}",
        TriggerDefinition trigger => $" trigger={Quote(trigger.Name)}",
        Alter alter => string.Concat(alter.Steps.Select(DetailOf)),
        _ => "",
    };

    private static string DetailOf(PgAlteration step) => step switch
    {
        PgAlteration.Rename { IsOfSchema: true } move => $" set_schema={Quote(move.To)}",
        PgAlteration.Rename rename => $" rename_to={Quote(rename.To)}",
        SetTriggerMode change => $" trigger={(change.Name is null ? "*" : Quote(change.Name))} mode={change.Mode.ToString().ToLowerInvariant()}",
        PgAlteration.Ignored { Owner: { } owner } => $" owner={Quote(owner)}",
        PgAlteration.AddColumn add => $" add_column={Quote(add.Name)}",
        PgAlteration.DropColumn drop => $" drop_column={Quote(drop.Column)}",
        PgAlteration.RenameColumn rename => $" rename_column={Quote(rename.Column)} to={Quote(rename.To)}",
        PolicyStep policy => policy.AuditDetail(),
        PgAlteration.SetType change => $" alter_column={Quote(change.Column)}",
        PgAlteration.SetDefault change => $" alter_column={Quote(change.Column)}",
        PgAlteration.SetRequired change => $" alter_column={Quote(change.Column)}",
        PgAlteration.AddConstraint add => $" add_constraint={Quote(add.Name)}",
        PgAlteration.DropConstraint drop => $" drop_constraint={Quote(drop.Name)}",
        _ => "",
    };

    /// <summary>Only names are logged, because the constants of a statement may be secrets.</summary>
    private static string NamesOf(PgDefinition statement)
    {
        List<PgName[]> paths = statement switch
        {
            CreateTable create => [create.Name],
            CreateTableAs create => [create.Name],
            CreateIndex create => [create.Table],
            CreateSequence create => [create.Name],
            CreateComposite create => [create.Name],
            CreateDomain create => [create.Name],
            CreateEnum create => [create.Name],
            CreateView create => [create.Name],
            MaterializedViewDefinition view => [view.Name],
            CreateDatabase create => [[new PgName(create.Name)]],
            RoutineDefinition routine => routine.Targets.ConvertAll(target => target.Path),
            Alter alter => [alter.Name],
            Comment comment => [comment.Name],
            TriggerDefinition trigger => [trigger.Table],
            PublicationDefinition publication => publication.Publications.ConvertAll(name => new[] { name }),
            Drop drop => drop.Objects,
            Truncate truncate => truncate.Objects,
            _ => [],
        };
        return string.Join(',', paths.Select(path => string.Join('.', path.Select(Quote))));
    }
}
