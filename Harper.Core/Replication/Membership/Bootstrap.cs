using Harper.Core.Identity;

namespace Harper.Core.Membership;

/// <summary>What a seed says of itself. The names travel, in lower case.</summary>
internal enum SeedState
{
    /// <summary>It gave no answer, so its disk may hold a cluster.</summary>
    Silent,

    /// <summary>It has never been in a cluster, and looks for one too.</summary>
    New,

    /// <summary>It starts, or its first copy is not whole.</summary>
    Starting,
    Member,
    Draining,
    Removed,

    /// <summary>It runs an earlier version, which cannot prove that it may be sent the password.</summary>
    Outdated,
}

/// <param name="Join">The member through which to join.</param>
/// <param name="Awaited">Why the node must ask again. With neither, it founds the cluster.</param>
internal sealed record BootstrapStep(NodeName? Join, string? Awaited);

/// <summary>
/// Decides how a node that is in no cluster finds one among its seeds. Only the first seed founds a cluster, and only when all are new. A majority would not
/// do: the one that is silent may have all the data.
/// </summary>
internal static class Bootstrap
{
    /// <param name="seeds">In the configured order, with this node if it is one.</param>
    public static BootstrapStep Decide(NodeName self, IReadOnlyList<(NodeName Name, SeedState State)> seeds)
    {
        foreach (var (name, state) in seeds)
            if (name != self && state == SeedState.Member) return new BootstrapStep(name, null);
        var unsure = string.Join(", ", seeds.Where(seed => seed.State != SeedState.New).Select(seed => $"{seed.Name} is {WordOf(seed.State)}"));
        if (unsure.Length > 0) return new BootstrapStep(null, $"a cluster may exist, because {unsure}");
        return new BootstrapStep(null, seeds[0].Name == self ? null : $"{seeds[0].Name} has yet to found the cluster");
    }

    public static string WordOf(SeedState state) => state.ToString().ToLowerInvariant();

    public static SeedState StateOf(string word) => Array.Find(Enum.GetValues<SeedState>(), state => WordOf(state) == word);
}
