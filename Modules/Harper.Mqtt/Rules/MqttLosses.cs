using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Mqtt;

/// <summary>The last publish of a client that was acknowledged and dropped.</summary>
/// <param name="Topic">Empty: the packet was not read.</param>
internal sealed record DroppedPublish(string Client, string Topic, string Reason, double At)
{
    /// <summary>How many the client has lost since its alarm began.</summary>
    public long Count { get; init; } = 1;
}

/// <summary>What clients have lost and cannot be told. The node cannot know that a cause is gone, so an alarm ends an hour after its last loss.</summary>
internal sealed record MqttLosses
{
    private const double ShownMs = 3_600_000, RenewMs = 1000;
    private const int MostClients = 5, MostChars = 200;

    private ImmutableList<DroppedPublish> Named { get; init; } = [];

    private (long Count, double At) Others { get; init; }

    private ImmutableDictionary<(DatabaseName Database, TableName Table), double> Skips { get; init; } = [];

    /// <summary>The repeated publishes of QoS 2 that the node had to judge without knowing all, with the client and the time of the last.</summary>
    private (long Count, string Client, double At) Doubts { get; init; } = (0, "", 0);

    public MqttLosses Doubted(string client, double now) => this with { Doubts = (IsShown(Doubts.At, now) ? Doubts.Count + 1 : 1, client, now) };

    public MqttLosses Dropped(DroppedPublish publish)
    {
        var named = Named.RemoveAll(each => !IsShown(each.At, publish.At));
        if (named.Find(each => each.Client == publish.Client) is { } before)
            return this with { Named = named.Replace(before, publish with { Count = before.Count + 1 }) };
        return named.Count < MostClients
            ? this with { Named = named.Add(publish) }
            : this with { Others = (IsShown(Others.At, publish.At) ? Others.Count + 1 : 1, publish.At) };
    }

    /// <summary>A subscriber has missed a record or a message of the table, because its key has no topic.</summary>
    public MqttLosses Skipped(TopicTable table, double now) => now - Skips.GetValueOrDefault((table.Database, table.Name)) < RenewMs
        ? this
        : this with { Skips = Skips.SetItem((table.Database, table.Name), now) };

    public IEnumerable<string> Alarms(double now)
    {
        foreach (var last in Named.Where(each => IsShown(each.At, now)))
        {
            yield return $"MQTT client '{last.Client}' has lost {last.Count} of its publishes, which were refused and had to be acknowledged. "
                + $"The last{(last.Topic.Length == 0 ? "" : $", to '{Plain(last.Topic)}'")}: {Plain(last.Reason)}";
        }

        if (Others.Count > 0 && IsShown(Others.At, now))
            yield return $"Further MQTT clients have lost {Others.Count} of their publishes, which were refused and had to be acknowledged.";
        if (Doubts.Count > 0 && IsShown(Doubts.At, now))
        {
            yield return $"{Doubts.Count} publishes of QoS 2 may be stored twice, or were dropped as repeats: they came again while this node could not see "
                + $"their whole session. The last came from '{Plain(Doubts.Client)}'.";
        }

        foreach (var (database, table) in Skips.Where(each => IsShown(each.Value, now)).Select(each => each.Key))
        {
            yield return $"MQTT subscribers miss records or messages of '{database}.{table}' whose keys have no topic, as with +, # or a control character. "
                + "Give them other keys, or subscribe over HTTP or a WebSocket.";
        }
    }

    private static bool IsShown(double at, double now) => now - at < ShownMs;

    /// <summary>A client chooses these words, and they reach the operator's terminal.</summary>
    private static string Plain(string text) =>
        string.Concat(text.EnumerateRunes().Take(MostChars).Select(rune => System.Text.Rune.IsControl(rune) ? "?" : rune.ToString()));
}
