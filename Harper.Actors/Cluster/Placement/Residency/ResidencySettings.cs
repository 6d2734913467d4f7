using Harper.Core.Identity;

namespace Harper.Actors.Residency;

/// <summary>What the configuration says about spread tables.</summary>
public sealed record ResidencySettings
{
    /// <summary>The <c>replicateTo</c> of a database, for its tables without a rule; 0: every node holds every record.</summary>
    public Func<DatabaseName, int> ReplicateTo { get; init; } = _ => 0;

    /// <summary>How long a node may be away before the others take over its share.</summary>
    public TimeSpan RepairAfter { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The most records that this node fetches in a second to keep them.</summary>
    public long RepairRate { get; init; } = 10_000;

    /// <summary>Whether spread tables become routed once all members can route them.</summary>
    internal bool RouteToHolders { get; init; } = true;

    /// <summary>How long two nodes may know different members, as they do while a third joins or leaves.</summary>
    internal TimeSpan ObstacleAfter { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Where backups lie that may hold records from before a strict rule; null: nowhere.</summary>
    internal string? BackupFolder { get; init; }

    /// <summary>How often this node looks for new changes, and asks its peers what they share while something moves.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(1);
}
