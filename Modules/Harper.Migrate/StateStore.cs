using System.Text.Json;

namespace Harper.Migrate;

internal enum Phase
{
    Loading,
    Following,
    CutOver,
    FallenBack,
    Aborted,
}

/// <summary>What is fixed when a migration starts.</summary>
/// <param name="Name">The name of its slot and publication.</param>
/// <param name="Source">The source's system identifier and database OID.</param>
internal sealed record Definition(string Name, string Source, string[] Excluded, Fingerprint Fingerprint);

/// <param name="Position">The target has every transaction that committed before this LSN. Zero until the slot exists.</param>
/// <param name="Transactions">How many transactions with changes have been applied.</param>
internal sealed record State(Phase Phase, ulong Position, long Transactions)
{
    public bool IsActive => Phase is Phase.Loading or Phase.Following;
}

/// <summary>The migration's tables in the target. Updates are conditional on the former value, which fences off any other command (ADR 69).</summary>
internal sealed class StateStore(Session target)
{
    public const string Schema = """
        CREATE SCHEMA harper_migrate;
        CREATE TABLE harper_migrate.definition (id int PRIMARY KEY, body text) WITH (consistency = cluster);
        CREATE TABLE harper_migrate.state (id int PRIMARY KEY, phase text, lsn bigint, transactions bigint) WITH (consistency = cluster);
        CREATE TABLE harper_migrate.step (id int PRIMARY KEY, kind text, name text, ddl text, done boolean, lsn bigint) WITH (consistency = cluster);
        INSERT INTO harper_migrate.state VALUES (1, 'Loading', 0, 0)
        """;

    public async Task CreateAsync(Definition definition, IEnumerable<Step> steps)
    {
        await target.ExecuteAsync(Schema);
        await target.ExecuteAsync("INSERT INTO harper_migrate.definition VALUES (1, $1)", JsonSerializer.Serialize(definition));
        foreach (var step in steps)
            await target.ExecuteAsync("INSERT INTO harper_migrate.step VALUES ($1, $2, $3, $4, false, 0)", step.Id, $"{step.Kind}", step.Name, step.Sql);
    }

    public async Task<Definition?> FindAsync()
    {
        if (await target.IsTrueAsync("SELECT to_regclass('harper_migrate.definition') IS NULL")) return null;
        return JsonSerializer.Deserialize<Definition>(await target.ValueAsync("SELECT body FROM harper_migrate.definition"));
    }

    public async Task<State> ReadAsync()
    {
        var row = (await target.QueryAsync("SELECT phase, lsn, transactions FROM harper_migrate.state WHERE id = 1")).Single();
        return new State(Enum.Parse<Phase>(row[0]), ulong.Parse(row[1]), long.Parse(row[2]));
    }

    public async Task<State> UpdateAsync(State former, State next)
    {
        const string Update = "UPDATE harper_migrate.state SET phase = $1, lsn = $2, transactions = $3 WHERE id = 1 AND phase = $4 AND lsn = $5";
        var updated = await target.ExecuteAsync(Update, $"{next.Phase}", (long)next.Position, next.Transactions, $"{former.Phase}", (long)former.Position);
        return updated == 1 ? next : throw MigrationException.ConcurrentUpdate();
    }

    /// <summary>Changes the phase unless a transaction has been applied since. The position advances even without any.</summary>
    public async Task<bool> TryEnterAsync(Phase phase, State former) => 1 == await target.ExecuteAsync(
        "UPDATE harper_migrate.state SET phase = $1 WHERE id = 1 AND phase = $2 AND transactions = $3", $"{phase}", $"{former.Phase}", former.Transactions);

    public Task AbortAsync() => target.ExecuteAsync("UPDATE harper_migrate.state SET phase = 'Aborted' WHERE id = 1 AND phase IN ('Loading', 'Following')");

    public async Task<List<Step>> StepsAsync() =>
    [
        .. from row in await target.QueryAsync("SELECT kind, name, ddl, id, done, lsn FROM harper_migrate.step ORDER BY id")
           select new Step(Enum.Parse<StepKind>(row[0]), row[1], row[2]) { Id = int.Parse(row[3]), IsDone = row[4] == "t", Snapshot = ulong.Parse(row[5]) },
    ];

    public async Task MarkDoneAsync(Step step, ulong snapshot = 0)
    {
        var updated = await target.ExecuteAsync("UPDATE harper_migrate.step SET done = true, lsn = $1 WHERE id = $2 AND NOT done", (long)snapshot, step.Id);
        if (updated != 1) throw MigrationException.ConcurrentUpdate();
    }
}
