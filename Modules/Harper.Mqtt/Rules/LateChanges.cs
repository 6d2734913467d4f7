using System.Collections.Immutable;
using Harper.Core.Messages;
using Harper.Core.Positions;
using Harper.Core.Rest;
using Harper.Core.TransactionLog;

namespace Harper.Core.Mqtt;

/// <summary>What a session stores of its <see cref="LateChanges"/>: they lie between these two places.</summary>
/// <param name="Had">The changes that no record lacked which the client was shown.</param>
internal sealed record StoredLateness(string Had, string Seen);

/// <summary>
/// The changes that a subscriber has had at one node, and that another node got only after the subscriber had come. A record that was shown there meanwhile
/// lacked them, so it is told again: when they arrive, or at the subscriber's next connection to any node.
/// </summary>
/// <param name="head">The end of this log when the subscriber came.</param>
internal sealed class LateChanges(LogPlace seen, EventId had, double head)
{
    private const int MostTopics = 1024;

    /// <summary>Null: any record may have been shown.</summary>
    private HashSet<string>? _shown = [];

    /// <summary>Null: no record was shown, so none must be told again.</summary>
    public StoredLateness? Stored => _shown is { Count: 0 } ? null : new((seen with { Seen = had }).ToString(), seen.ToString());

    /// <summary>Null: there are none.</summary>
    /// <param name="owed">What an earlier connection has left.</param>
    public static LateChanges? Of(LogPlace resumed, StoredLateness? owed, ReplicationPositions positions)
    {
        var isBehind = !resumed.Seen.IsReachedBy(positions with { Through = positions.CopyVector });
        if (owed is null || LogPlace.Parse(owed.Had) is not { } had || LogPlace.Parse(owed.Seen) is not { } seen)
            return isBehind ? new LateChanges(resumed, new EventId(positions.CopyVector), positions.Head) : null;
        var both = had.Seen.Seen.ToImmutableDictionary(each => each.Key, each => Math.Min(each.Value, positions.CopyVector.GetValueOrDefault(each.Key)));
        return new LateChanges(isBehind ? resumed : seen, new EventId(both), positions.Head) { _shown = null };
    }

    /// <summary>The position after which a log has them.</summary>
    public double StartIn(ReplicationPositions positions) => seen.Seen.Seen.Aggregate(head, (start, each) =>
        had.Seen.GetValueOrDefault(each.Key) is var from && from < Math.Min(each.Value, positions.Through.GetValueOrDefault(each.Key))
            ? Math.Min(start, from) : start);

    public bool Has(LoggedTransaction entry, int index) => (entry.Position > head || !had.Has(entry.Stamp, index)) && seen.Seen.Has(entry.Stamp, index);

    public bool WasShown(string topic) => _shown?.Contains(topic) != false;

    public void Show(string topic)
    {
        if (_shown?.Add(topic) == true && _shown.Count > MostTopics) ShowAll();
    }

    public void ShowAll() => _shown = null;
}
