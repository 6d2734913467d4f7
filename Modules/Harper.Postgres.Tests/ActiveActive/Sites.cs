using System.Collections.Immutable;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Postgres;

/// <summary>An office that votes and a shop that is its leaf. New tables in the database <c>data</c> have local constraints.</summary>
public sealed class Sites : IAsyncLifetime
{
    internal LinkedNodes<LocalNode> Nodes { get; } = new((address, settings) =>
    {
        var node = new LocalNode(address, [("POSTGRES_PORT", "5432"), .. settings]);
        node.GiveKey();
        return node;
    });

    internal LocalNode Office => Nodes[0];

    internal LocalNode Shop => Nodes[1];

    public static string Settings(string database = "data") =>
        $"ALTER DATABASE {database} SET harper.consistency = eventual; ALTER DATABASE {database} SET harper.constraints = local";

    /// <summary>The rows and tag, or the error with its message.</summary>
    internal static async Task<string> AskAsync(TestNode node, string sql)
    {
        using var probe = await PgProbe.LogInAsync(node.Address);
        return await ConstraintSpecs.AnswerAsync(probe, sql);
    }

    internal static async Task RunAsync(TestNode node, params string[] statements)
    {
        using var probe = await PgProbe.LogInAsync(node.Address);
        await RunAsync(probe, statements);
    }

    internal static async Task RunAsync(PgProbe probe, params string[] statements)
    {
        foreach (var statement in statements)
            Assert.False((await probe.AskAsync(statement)).Contains("error ", StringComparison.Ordinal), $"{statement}\n{probe.Complaint}");
    }

    internal static async Task ExpectAsync(TestNode node, string query, string rows)
    {
        var answer = "";
        await Wait.UntilAsync(
            async () => (answer = await AskAsync(node, query)).StartsWith($"{rows}; SELECT", StringComparison.Ordinal),
            $"{query} gives {rows} on {node.Address}", seen: () => answer);
    }

    /// <summary>Waits until a query gives these rows at both sites.</summary>
    internal async Task ExpectAsync(string query, string rows)
    {
        foreach (var node in Nodes.All) await ExpectAsync(node, query, rows);
    }

    /// <summary>Runs statements at the office, and returns when the shop has their results.</summary>
    internal async Task PrepareAsync(params string[] statements)
    {
        await RunAsync(Office, statements);
        await UntilReplicatedAsync();
    }

    /// <summary>Runs an action while the link silently carries nothing, and returns when the sites have exchanged their writes.</summary>
    internal async Task PartitionedAsync(Func<Task> action)
    {
        Nodes.Links.Silence(Shop.Address);
        try
        {
            await action();
        }
        finally
        {
            Nodes.Links.Release();
        }

        await UntilReplicatedAsync();
    }

    internal async Task UntilReplicatedAsync()
    {
        var written = Nodes.All.SelectMany(VectorOf).ToList();
        await Wait.UntilAsync(
            () => Nodes.All.All(node => written.TrueForAll(origin => VectorOf(node).GetValueOrDefault(origin.Key) >= origin.Value)),
            "both sites have all writes");

        static ImmutableDictionary<NodeName, double> VectorOf(LocalNode node) => node.Databases.Find(DatabaseName.Data)?.Engine.Positions.Through ?? [];
    }

    /// <summary>Waits until both sites have values of all sequences. DDL waits only three seconds for that.</summary>
    internal async Task UntilReservedAsync()
    {
        await UntilReplicatedAsync();
        await Wait.UntilAsync(() => Nodes.All.All(HasRanges), "both sites have reserved their ranges");

        static bool HasRanges(LocalNode node)
        {
            var database = node.Databases.Find(DatabaseName.Data)!;
            var sequences = node.Running.Data!.Writes.Agreed!.Sequences;
            return LocalSequence.AllIn(database.Engine.Catalog.Schema).Values.All(one => sequences.Of(database, one).Supply(one).Left > 0);
        }
    }

    public async ValueTask InitializeAsync()
    {
        Nodes.Start();
        Nodes.Start(("REPLICATION_HUBS", Office.Address));
        await Nodes.JoinAllAsync();
        await Wait.UntilAsync(() => Nodes.All.All(node => node.Running.Data!.ClusterRuns(ClusterVersion.V050)), "both nodes know the cluster version");
        await PrepareAsync(Settings());

        // That has created the database, and each site still has to copy it from the other.
        await Wait.UntilAsync(
            () => Nodes.All.All(node =>
                node.Databases.Find(DatabaseName.Data)?.Engine.Positions is { HasHistory: true, Missing: null, Copy: null, Rest: null }),
            "the first copies have ended");
    }

    public ValueTask DisposeAsync() => Nodes.DisposeAsync();
}
