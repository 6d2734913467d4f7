using Harper.Core.Identity;

namespace Harper.Core.Records;

/// <summary>
/// Says when and where a change was made. Stamps put all changes of all nodes into one order (rule 1): by version, then by the origin's name, ordinally. For a
/// row, equal stamps mean the same change. A stamp never changes on its way through the cluster.
/// </summary>
/// <param name="Version">Milliseconds since 1970 at the origin, with a fraction that keeps it strictly increasing there.</param>
/// <param name="Origin">The node that accepted the write.</param>
public readonly record struct Stamp(double Version, NodeName Origin) : IComparable<Stamp>
{
    public int CompareTo(Stamp other)
    {
        var byVersion = Version.CompareTo(other.Version);
        return byVersion != 0 ? byVersion : Origin.CompareTo(other.Origin);
    }

    public static bool operator <(Stamp left, Stamp right) => left.CompareTo(right) < 0;

    public static bool operator >(Stamp left, Stamp right) => left.CompareTo(right) > 0;

    public static bool operator <=(Stamp left, Stamp right) => left.CompareTo(right) <= 0;

    public static bool operator >=(Stamp left, Stamp right) => left.CompareTo(right) >= 0;
}
