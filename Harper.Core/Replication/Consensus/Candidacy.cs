using System.Collections.Immutable;
using Harper.Core.Identity;

namespace Harper.Core.Consensus;

/// <summary>The part of a greeting from which the leader chooses its successor.</summary>
/// <param name="IsWilling">False while the node shuts down, and after it has resigned because it could not lead.</param>
/// <param name="RoundTripsMs">Lists only the members that the node reaches.</param>
internal sealed record Candidacy(bool IsWilling, ImmutableDictionary<NodeName, double> RoundTripsMs, LeaderPreference Preference)
{
    public static Candidacy Read(Unpacker from)
    {
        var isWilling = from.Flag();
        var roundTrips = from.List(each => KeyValuePair.Create(new NodeName(each.Text()), each.Int() / 1000.0));
        return new Candidacy(isWilling, ImmutableDictionary<NodeName, double>.Empty.SetItems(roundTrips), LeaderPreference.Read(from));
    }

    public Packer Write(Packer to)
    {
        to.Flag(IsWilling).List(RoundTripsMs, (each, trip) => each.Text(trip.Key.Value).Int((int)(trip.Value * 1000)));
        return Preference.Write(to);
    }

    public double DistanceTo(NodeName node) => RoundTripsMs.GetValueOrDefault(node, double.PositiveInfinity);
}
