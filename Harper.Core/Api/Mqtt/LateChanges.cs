using Harper.Core.Messages;
using Harper.Core.Positions;
using Harper.Core.Rest;
using Harper.Core.TransactionLog;

namespace Harper.Core.Mqtt;

/// <summary>
/// The changes that a subscriber has had at another node, and that this node gets only after the subscriber has come. A record that was shown here meanwhile
/// lacked them, so it is told again when they arrive.
/// </summary>
/// <param name="head">The end of this log when the subscriber came.</param>
internal sealed class LateChanges(EventId seen, double head)
{
    private const int MostTopics = 1024;

    /// <summary>Null: any record may have been shown.</summary>
    private HashSet<string>? _shown = [];

    /// <summary>Null: there are none.</summary>
    public static LateChanges? Of(LogPlace resumed, ReplicationPositions positions)
    {
        if (resumed.Seen.IsReachedBy(positions with { Through = positions.CopyVector })) return null;
        var late = new LateChanges(resumed.Seen, positions.Head);

        // A session does not store what an earlier connection to this node was shown.
        if (resumed.Log == EventMarks.LogOf(positions)) late.ShowAll();
        return late;
    }

    public bool Has(LoggedTransaction entry, int index) => entry.Position > head && seen.Has(entry.Stamp, index);

    public bool WasShown(string topic) => _shown?.Contains(topic) != false;

    public void Show(string topic)
    {
        if (_shown?.Add(topic) == true && _shown.Count > MostTopics) ShowAll();
    }

    public void ShowAll() => _shown = null;
}
