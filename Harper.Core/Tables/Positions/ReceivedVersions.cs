using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Core.Positions;

/// <summary>The changes that a node had received when it dropped a table: its version vector, and what that vector has skipped.</summary>
internal sealed class ReceivedVersions
{
    private static readonly JsonSerializerOptions Json = new() { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    private readonly Stored _stored;

    private ReceivedVersions(Stored stored) => _stored = stored;

    public static ReceivedVersions None { get; } = Of([]);

    /// <summary>The node's name, if it is an edge. Its vector then covers only its own writes to the tables that it receives in part.</summary>
    public string? Edge => _stored.Edge;

    /// <inheritdoc cref="ReplicationPositions.Since"/>
    public double Since => _stored.Since;

    /// <summary>When the dropped table was created or last emptied; 0: that is not known.</summary>
    public double Began => _stored.Began;

    /// <summary>The version of the newest change that the node had received.</summary>
    public double Newest => _stored.Vector.Values.Concat(_stored.Unordered.Values).DefaultIfEmpty().Max();

    public static ReceivedVersions Of(ImmutableDictionary<NodeName, double> vector) => new(new Stored(ByName(vector), [], [], Edge: null, Since: 0));

    public static ReceivedVersions Of(ReplicationPositions positions)
    {
        // A full copy arrives in key order, so its newest row says nothing about older ones.
        var unordered = new ReplicaState(positions).ServesAllReads ? positions.Seen : [];
        var filtered = positions.Covers.ToDictionary(origin => origin.Key.Value, origin => new FilteredOrigin(
            origin.Value.ByDefault,
            [.. origin.Value.Tables.Select(table => table.Value)],
            positions.Parts.GetValueOrDefault(origin.Key, []).ToDictionary(table => table.Key.Value, table => table.Value)));

        // The vector passes over copied changes that still wait for their time, and does not show which tables they are for.
        foreach (var origin in positions.DeferredCopies.Keys) filtered[origin.Value] = new FilteredOrigin(ByDefault: false, [], []);
        var edge = positions.RowFilters.Where(peer => peer.Value.Edge != peer.Key).Select(peer => peer.Value.Edge.Value).FirstOrDefault();
        return new(new Stored(ByName(positions.CopyVector), ByName(unordered), filtered, edge, positions.Since ?? 0));
    }

    /// <summary>Text that cannot be read covers nothing, so that no row is lost.</summary>
    public static ReceivedVersions Parse(string text)
    {
        try
        {
            return JsonSerializer.Deserialize<Stored>(text, Json) is { } stored ? new(stored) : None;
        }
        catch (JsonException)
        {
            return None;
        }
    }

    /// <param name="isOrdered">
    /// The caller has received the origin's changes in order. Otherwise, as for a relayed Harper node, there may be no vector to compare,
    /// and the newest change that has arrived stands for the older ones.
    /// </param>
    public bool Covers(TableName table, Stamp stamp, bool isOrdered)
    {
        var (version, origin) = (stamp.Version, stamp.Origin.Value);
        if (version == 0) return true;
        if (_stored.Filtered.GetValueOrDefault(origin) is { } filtered && filtered.ByDefault == filtered.Tables.Contains(table.Value))
            return version <= filtered.Parts.GetValueOrDefault(table.Value);
        return version <= _stored.Vector.GetValueOrDefault(origin) || (!isOrdered && version <= _stored.Unordered.GetValueOrDefault(origin));
    }

    public double VersionOf(NodeName origin) => _stored.Vector.GetValueOrDefault(origin.Value);

    public ReceivedVersions OfTableFrom(double began) => new(_stored with { Began = began });

    public string ToText() => JsonSerializer.Serialize(_stored, Json);

    private static Dictionary<string, double> ByName(ImmutableDictionary<NodeName, double> vector) =>
        vector.ToDictionary(origin => origin.Key.Value, origin => origin.Value);

    private sealed record Stored(
        Dictionary<string, double> Vector, Dictionary<string, double> Unordered, Dictionary<string, FilteredOrigin> Filtered,
        string? Edge, double Since, double Began = 0);

    /// <summary>An origin's entries in <see cref="ReplicationPositions.Covers"/> and <see cref="ReplicationPositions.Parts"/>.</summary>
    private sealed record FilteredOrigin(bool ByDefault, HashSet<string> Tables, Dictionary<string, double> Parts);
}
