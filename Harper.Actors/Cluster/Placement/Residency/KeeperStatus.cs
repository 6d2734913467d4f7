using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Residency;

namespace Harper.Actors.Residency;

/// <summary>Where the keeper of a spread table stands.</summary>
internal sealed record KeeperStatus
{
    /// <summary>The rule that the keeper follows, as JSON.</summary>
    public string? Rule { get; init; }

    public Coverage? Coverage { get; init; }

    /// <summary>The <see cref="Core.Commit.EngineStatistics.MergedChanges"/> for which the coverage holds.</summary>
    public long MergedChanges { get; init; }

    /// <summary>The nodes under which all rows were last found in place; null: they have not been since the start.</summary>
    public HolderMap? Proven { get; init; }

    /// <summary>Not all rows have been found in place since the nodes or the rule changed.</summary>
    public bool IsChecking { get; init; } = true;

    /// <summary>The check has found records that this node should hold and did not.</summary>
    public bool IsFetching { get; init; }

    /// <summary>How many records the newest walk through the table has looked at.</summary>
    public long Checked { get; init; }

    /// <summary>The position of the log up to which changes were looked at.</summary>
    public double Followed { get; init; }

    /// <summary>Many changes of the log have not been looked at yet.</summary>
    public bool IsBehind { get; init; }

    public long Fetched { get; init; }

    public long Released { get; init; }

    /// <summary>Rows of a routed table that this node has sent to their holders.</summary>
    public long Handed { get; init; }

    /// <summary>The fewest copies that a wish in a row asks for; 0: none was seen.</summary>
    public int Wished { get; init; }

    public bool HasReferrals { get; init; }

    public double ReleasedAt { get; init; }

    /// <summary>Records that wait for another node.</summary>
    public int Waiting { get; init; }

    /// <summary>Records that their holders have not confirmed for a long time.</summary>
    public int Unconfirmed { get; init; }

    /// <summary>Records that no node which answers has had whole for some time.</summary>
    public int Missing { get; init; }

    public ImmutableArray<RecordKey> SomeMissing { get; init; } = [];

    /// <summary>Why some records cannot lie as it was asked.</summary>
    public ImmutableHashSet<string> Problems { get; init; } = [];

    /// <summary>Why the keeper does nothing.</summary>
    public string? Halted { get; init; }

    /// <summary>Whether records may have fewer copies than were asked for, until the check has ended.</summary>
    public bool IsRepairing(HolderMap map) => IsFetching || (Proven is null ? map.Counted.Length < map.Nodes.Length : !map.CountsAllOf(Proven));
}
