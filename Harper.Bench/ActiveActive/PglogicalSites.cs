using Harper.Bench.Rivals;
using Harper.Bench.Systems;
using Harper.Bench.Transfers;

namespace Harper.Bench.ActiveActive;

/// <summary>A two-way pglogical pair with the tables of pgbench.</summary>
internal sealed class PglogicalSites(SystemUnderTest system, string folder, string prefix) : ISitePair
{
    private readonly SqlPair _pair = new PglogicalPair(system, folder) { Prefix = prefix }.Start();

    public IReadOnlyList<string> Connections => [.. Enumerable.Range(0, 2).Select(site => $"{((PostgresPair)_pair).SourceOf(site)} sslmode=disable")];

    public IEnumerable<int> ProcessIds => _pair.ProcessIds;

    public object? Ask(int site, string statement) => _pair.Ask(site, statement);

    /// <summary>DDL does not replicate, so each server loads the tables by itself.</summary>
    public void Fill(Pgbench pgbench, int scale)
    {
        for (var site = 0; site < 2; site++)
        {
            pgbench.Fill(this, scale, node: site);
            Ask(site, ReplicationBarrier.Schema);
            foreach (var table in (string[])["pgbench_accounts", "pgbench_tellers", "pgbench_branches", ReplicationBarrier.Table])
                Ask(site, $"SELECT pglogical.replication_set_add_table('default', '{table}')");
            Ask(site, "SELECT pglogical.replication_set_add_table('default_insert_only', 'pgbench_history')");

            // Most transactions conflict, and each would write several lines to the log.
            Ask(site, "ALTER SYSTEM SET pglogical.conflict_log_level = debug");
            Ask(site, "SELECT pg_reload_conf()");
        }

        Wait.Until("each server subscribes to the other", TimeSpan.FromMinutes(1),
            () => Enumerable.Range(0, 2).All(site => Ask(site, "SELECT 1 FROM pg_stat_replication WHERE state = 'streaming'") is not null));
    }

    public void Dispose() => _pair.Dispose();
}
