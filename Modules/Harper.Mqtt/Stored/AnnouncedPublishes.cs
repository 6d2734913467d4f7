using System.Collections.Immutable;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Messages;
using Harper.Core.Mqtt;
using Harper.Core.Rest;

namespace Harper.Actors.Mqtt.Stored;

/// <summary>Finds out which of the publishes that a session had announced were stored before its connection ended.</summary>
internal static class AnnouncedPublishes
{
    private const int StretchBytes = 256 << 10;

    /// <summary>No write waits so long, so the log need not be read further.</summary>
    private const double StoringMs = 120_000;

    /// <summary>The state in which the stored ones are received, and the others unknown. Null: the log no longer tells.</summary>
    public static SessionState? Settle(MqttBroker broker, StoredSession session)
    {
        if (session.State.Announced is not { } announced) return session.State;
        var (missing, isWhole) = (announced.Ids.ToHashSet(), true);
        foreach (var (name, text) in announced.Places)
        {
            if (broker.Databases.Find(new DatabaseName(name)) is not { } database || LogPlace.Parse(text) is not { } place) continue;
            Search(database, place, announced.At, session.Client, missing);
            isWhole &= place.IsWithin(database.Engine.Positions);
        }
        return isWhole || missing.Count == 0
            ? session.State with { Received = [.. session.State.Received.Union(announced.Ids.Except(missing))], Announced = null }
            : null;
    }

    private static void Search(IDatabaseHandle database, LogPlace from, double at, string client, HashSet<ushort> missing)
    {
        var positions = database.Engine.Positions;
        var (place, after) = from.OpenIn(positions, database.ReadLog);
        var end = new EventId(positions.CopyVector.ToImmutableDictionary(each => each.Key, each => Math.Min(each.Value, at + StoringMs)));
        while (missing.Count > 0 && !place.Seen.Covers(end) && after < positions.Head
            && database.ReadLog(after, StretchBytes).Transactions is [.., var last] entries)
        {
            foreach (var entry in entries)
            {
                for (var index = 0; index < entry.Changes.Length && entry.Stamp.Version >= at; index++)
                {
                    if (entry.Changes[index] is { IsMessage: true, Change.Value: var message } && place.IsNew(entry, index)
                        && PacketCodec.Load(Message.Of(message).Properties.Span) is { } publish && publish.Topic == client)
                        missing.Remove(PacketCodec.OnceIdOf(publish));
                }
                place = place.After(entry);
            }
            after = last.Position;
        }
    }
}
