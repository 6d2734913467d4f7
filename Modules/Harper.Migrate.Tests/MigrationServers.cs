using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.PostgresMigration;

/// <summary>A real PostgreSQL and node processes. Each spec gets its own database in both.</summary>
public sealed class MigrationServers : IAsyncLifetime
{
    private readonly string _prefix = Loopback.TakePrefix();
    private int _databases;

    internal int NodeCount { get; init; } = 1;

    internal (string Key, string Value)[] NodeSettings { get; set; } = [];

    /// <summary>Null for the system's PostgreSQL.</summary>
    internal string? Programs { get; init; }

    internal IEnumerable<string> NodeAddresses => Enumerable.Range(1, NodeCount).Select(number => $"{_prefix}.{number}");

    internal List<HostProcess> Nodes { get; } = [];

    internal PostgresServer Postgres { get; private set; } = null!;

    internal string SourceAddress => _prefix + ".9";

    public async ValueTask InitializeAsync()
    {
        Nodes.AddRange(NodeAddresses.Select(address => new HostProcess(address, [("POSTGRES_PORT", "5432"), .. NodeSettings])));
        var starting = Task.WhenAll(Nodes.Select(node => node.StartAndWaitAsync()));
        Postgres = await PostgresServer.StartAsync(SourceAddress, Programs);
        await Postgres.AskAsync(
        [
            $"CREATE USER admin SUPERUSER PASSWORD '{SecuredNode.Password}'", "ALTER SYSTEM SET wal_level = logical",
            "ALTER SYSTEM SET max_replication_slots = 50", "ALTER SYSTEM SET wal_retrieve_retry_interval = 500",
        ]);
        await Postgres.CrashAsync();
        await starting;
        var join = new { operation = "add_node", url = $"ws://{_prefix}.1:9933", authorization = new { username = "admin", password = SecuredNode.Password } };
        foreach (var node in Nodes.Skip(1)) await Wait.UntilAsync(async () => (await node.RunAsync(join)).Status == 200, $"{node.Address} joins");
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));
        if (Postgres is not null) await Postgres.DisposeAsync();
    }

    internal async Task<MigratedDatabase> CreateAsync(string schema = "")
    {
        var name = $"shop{++_databases}";
        await using var maintenance = new MigratedDatabase(this, "postgres");
        await maintenance.SourceAsync($"CREATE DATABASE {name}");
        await maintenance.TargetAsync($"CREATE DATABASE {name}");
        await Wait.UntilAsync(AllVoteAsync, "all nodes vote");
        var database = new MigratedDatabase(this, name);
        await database.SourceAsync(schema + "; SELECT");
        return database;
    }

    private async Task<bool> AllVoteAsync() =>
        (await Nodes[0].CallAsync(new { operation = "cluster_status" })).TryGetProperty("consensus", out var consensus)
        && consensus.TryGetProperty("voters", out var voters) && voters.GetArrayLength() == NodeCount;
}
