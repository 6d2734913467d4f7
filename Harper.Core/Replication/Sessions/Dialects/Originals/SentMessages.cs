using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Positions;
using Harper.Core.TransactionLog;
using Harper.Core.Transactions;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>
/// Keeps messages from an original that has had them. Its stream begins a minute early, which does its rows no harm, but it would deliver each message again
/// (rule 36).
/// </summary>
internal static class SentMessages
{
    /// <summary>For each origin of a request, the position in that origin's own log up to which the peer has its messages.</summary>
    public static ImmutableDictionary<NodeName, double> HeardTo(
        NodeName self, NodeName peer, ControlFrame.SubscriptionRequest request, ReplicationPositions positions)
    {
        var heard = ImmutableDictionary.CreateBuilder<NodeName, double>();
        foreach (var entry in request.Entries.Where(entry => entry.EndTime is null))
        {
            // A whole millisecond is a time of the peer's clock, and no position that it was told.
            var told = double.IsInteger(entry.StartTime) || entry.StartTime > positions.Head ? 0 : entry.StartTime;
            heard[entry.Name] = entry.Name == self ? Math.Max(told, positions.Confirmed.GetValueOrDefault(peer)) : entry.StartTime;
        }

        return heard.ToImmutable();
    }

    public static ImmutableArray<LoggedChange> Without(ImmutableArray<LoggedChange> changes, LoggedTransaction entry, double heardTo) =>
        entry.Stamp.Version > heardTo ? changes : changes.RemoveAll(logged => logged.Change.Kind == ChangeKind.Message && PlaceOf(logged, entry) <= heardTo);

    /// <summary>The latest position that a message can have in the log of its origin.</summary>
    public static double PlaceOf(in LoggedChange logged, LoggedTransaction entry) =>
        Message.Of(logged.Change.Value).Window?.End(entry.Position) ?? entry.Stamp.Version;
}
