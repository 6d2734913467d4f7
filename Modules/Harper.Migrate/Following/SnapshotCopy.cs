using System.Diagnostics;
using Npgsql.Replication;

namespace Harper.Migrate;

/// <summary>Copies tables from the snapshot of a temporary slot, whose LSN says exactly which transactions they have.</summary>
internal sealed class SnapshotCopy(Server server, Session source, Session target, Progress progress)
{
    private readonly Stopwatch _elapsed = new();
    private long _rows, _expected;

    /// <returns>The number of rows.</returns>
    public async Task<long> RunAsync(List<(Step Step, Table Table)> pending)
    {
        const string Estimate = "SELECT sum(greatest(reltuples::bigint, pg_stat_get_live_tuples(oid))) FROM pg_class WHERE oid::bigint = ANY ($1)";
        _expected = long.Parse(await source.ValueAsync(Estimate, pending.Select(copy => (long)copy.Table.Id).ToArray()));
        progress.Activity = "Taking a snapshot. This waits for the source's open transactions.";
        await using var exporter = await server.OpenReplicationAsync(source.Cancellation);
        var creating = exporter.CreatePgOutputReplicationSlot(
            $"{server.ApplicationName}_{exporter.ProcessID}", temporarySlot: true, LogicalSlotSnapshotInitMode.Export, cancellationToken: source.Cancellation);
        var slot = await Failures.AtAsync(server.Role, creating);
        _elapsed.Start();
        foreach (var (step, table) in pending)
            await Failures.DuringAsync($"copying {table.Name}", CopyAsync(step, table, slot.SnapshotName!, (ulong)slot.ConsistentPoint));
        return _rows;
    }

    private async Task CopyAsync(Step step, Table table, string snapshot, ulong position)
    {
        // With a transaction for each table, a TRUNCATE at the source waits only while its own table is copied.
        await source.ExecuteAsync("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
        await source.ExecuteAsync($"SET TRANSACTION SNAPSHOT {SqlText.Literal(snapshot)}");
        await source.ExecuteAsync($"LOCK {table.Name} IN ACCESS SHARE MODE");

        // TRUNCATE is not MVCC-safe: the table would look empty, and the changes before it would miss their rows.
        if (!await source.IsTrueAsync($"SELECT relfilenode = pg_relation_filenode(oid) FROM pg_class WHERE oid = {table.Id}"))
            throw new MigrationException($"{table.Name} was truncated or rewritten after the snapshot") { IsTransient = true };

        await target.ExecuteAsync("BEGIN");
        await new StateStore(target).MarkDoneAsync(step, position);
        await target.CopyInAsync(table, ReadAsync(table));
        await target.ExecuteAsync("COMMIT");
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(Table table)
    {
        await foreach (var block in source.CopyOutAsync(table, table.Columns))
        {
            _rows += block.Span.Count((byte)'\n');
            progress.Activity = Progress.OfCopy(table.Name, _rows, _expected, _elapsed.Elapsed);
            yield return block;
        }

        await source.ExecuteAsync("COMMIT");
    }
}
