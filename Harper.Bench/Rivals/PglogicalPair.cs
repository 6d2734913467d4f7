using Harper.Bench.Systems;

namespace Harper.Bench.Rivals;

/// <summary>Two PostgreSQL servers that both take writes, and settle conflicts by time. As installed, neither syncs the other's rows at once.</summary>
internal sealed class PglogicalPair(SystemUnderTest system, string parent) : PostgresPair(system, parent)
{
    /// <summary>Null: this server of PostgreSQL lacks the extension.</summary>
    public static SystemUnderTest? Beside(SystemUnderTest? postgres) =>
        postgres is not null && File.Exists(Path.Combine(Path.GetDirectoryName(postgres.Program)!, "..", "lib", "pglogical.so"))
            ? postgres with { Id = "pglogical" } : null;

    protected override void SetUp()
    {
        ServeBoth("--shared_preload_libraries=pglogical", "--track_commit_timestamp=on", "--pglogical.conflict_resolution=last_update_wins");
        for (var node = 0; node < 2; node++)
        {
            Ask(node, "create extension pglogical");
            Ask(node, $"select pglogical.create_node('node{node}', '{SourceOf(node)}')::text");
        }

        // Without an empty list of origins each row would come back.
        for (var node = 0; node < 2; node++)
            Ask(node, $"select pglogical.create_subscription('to{node}', '{SourceOf(1 - node)}', synchronize_data := false, forward_origins := '{{}}')::text");
    }

    protected override void Define(string table, IReadOnlyList<string> statements)
    {
        for (var node = 0; node < 2; node++)
        {
            foreach (var statement in statements) Ask(node, statement);
            Ask(node, $"select pglogical.replication_set_add_table('default', '{table}')");
        }

        Wait.Until("each node subscribes to the other", Deadline,
            () => Enumerable.Range(0, 2).All(node => Ask(node, "select 1 from pg_stat_replication where state = 'streaming'") is not null));
    }
}
