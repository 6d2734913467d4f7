using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Core.Positions;

/// <summary>For each origin, the newest change that a node had received when it dropped a table.</summary>
internal sealed class ReceivedVersions(Dictionary<string, double> versions)
{
    public static ReceivedVersions Of(ReplicationPositions positions)
    {
        // A full copy arrives in key order, so its newest row says nothing about older ones.
        var outOfOrder = new ReplicaState(positions).ServesAllReads ? positions.Seen : [];
        return new(positions.CopyVector.Concat(outOfOrder).GroupBy(origin => origin.Key.Value, origin => origin.Value)
            .ToDictionary(origin => origin.Key, origin => origin.Max()));
    }

    /// <summary>Text that cannot be read covers nothing, so that no row is lost.</summary>
    public static ReceivedVersions Parse(string text)
    {
        try
        {
            return new(JsonSerializer.Deserialize<Dictionary<string, double>>(text) ?? []);
        }
        catch (JsonException)
        {
            return new([]);
        }
    }

    public bool Covers(Stamp stamp) => stamp.Version == 0 || stamp.Version <= versions.GetValueOrDefault(stamp.Origin.Value);

    public ReceivedVersions Without(NodeName origin) => new(versions.Where(each => each.Key != origin.Value).ToDictionary());

    public string ToText() => JsonSerializer.Serialize(versions);
}
