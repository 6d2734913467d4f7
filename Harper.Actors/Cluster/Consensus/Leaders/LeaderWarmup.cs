using DotNext.Net.Cluster.Consensus.Raft;
using Microsoft.Extensions.Logging;

namespace Harper.Actors.Consensus;

/// <summary>
/// Compiles the code of elections and of the leader before a transfer or a failover. A process that leads for the first time would otherwise do
/// that while all writes wait (ADR 52).
/// </summary>
internal static class LeaderWarmup
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(2);

    private static Task? _compiling;
    private static object? _gate;

    /// <summary>Never fails, and leaves the work running at the deadline.</summary>
    public static async Task RunAsync(IEnumerable<IAgreedMachine> machines, ILogger log)
    {
        var types = RaftTypes().Concat(machines.SelectMany(machine => machine.LeaderTypes));
        var compiling = LazyInitializer.EnsureInitialized(ref _compiling, ref _gate, () =>
            Task.Factory.StartNew(() => Compile(types, log), default, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        await compiling.WaitAsync(Deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public static IEnumerable<Type> RaftTypes()
    {
        Type[] own =
        [
            typeof(RaftGroup), typeof(RaftVoter), typeof(RaftLog), typeof(Leadership), typeof(Replicator), typeof(LeaderRequests),
            typeof(LeaderTransfer), typeof(Polling),
        ];
        foreach (var type in own) yield return type;

        // The library's states are internal, and generic in the type of the members.
        foreach (var type in typeof(RaftCluster<>).Assembly.GetTypes())
        {
            if (!type.IsNested && type.GetGenericArguments() is [var member]
                && member.GetGenericParameterConstraints().Contains(typeof(IRaftClusterMember)))
                yield return type.MakeGenericType(typeof(RaftVoter));
        }
    }

    private static void Compile(IEnumerable<Type> types, ILogger log)
    {
        try
        {
            var compiler = new Precompiler();
            foreach (var type in types) compiler.Compile(type);
            log.LogDebug("Compiled {Count} methods for a leadership transfer", compiler.Compiled.Count);
        }
        catch (Exception failure)
        {
            log.LogInformation(failure, "The leader's code could not be compiled in advance, so this transfer takes longer");
        }
    }
}
