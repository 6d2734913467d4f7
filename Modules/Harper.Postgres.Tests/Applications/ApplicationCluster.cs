using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>Three node processes that all vote. Each application gets its own database in them.</summary>
public sealed class ApplicationCluster : IAsyncLifetime
{
    private readonly string _prefix = Loopback.TakePrefix();
    private PostgresServer? _postgres;

    internal List<HostProcess> Nodes { get; } = [];

    public async ValueTask InitializeAsync()
    {
        Nodes.AddRange(Enumerable.Range(1, 3).Select(number => new HostProcess($"{_prefix}.{number}", ("POSTGRES_PORT", "5432"))));
        await Task.WhenAll(Nodes.Select(node => node.StartAndWaitAsync()));
        await Voters.JoinAsync(Nodes);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));
        if (_postgres is not null) await _postgres.DisposeAsync();
    }

    /// <summary>The address of a real PostgreSQL, which starts at the first call.</summary>
    internal async Task<string> PostgresAsync()
    {
        var address = _prefix + ".4";
        if (_postgres is not null) return address;
        _postgres = await PostgresServer.StartAsync(address);
        await _postgres.AskAsync(
        [
            $"SET password_encryption = md5; CREATE USER admin SUPERUSER PASSWORD '{SecuredNode.Password}'", "CREATE DATABASE data",
            "ALTER USER admin SET default_text_search_config = english",
        ]);
        return address;
    }
}
