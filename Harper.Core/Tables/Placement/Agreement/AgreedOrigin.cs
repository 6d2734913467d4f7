using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Records;

namespace Harper.Core.Agreement;

/// <summary>
/// The origin of the changes that the cluster has decided. It is no node, so its changes keep one order whoever leads, and every node passes them on (rule 39).
/// </summary>
internal static class AgreedOrigin
{
    /// <summary>No host name has a tilde.</summary>
    private const string Prefix = "agreed~";

    public static NodeName Of(Guid chance) => new(Prefix + chance.ToString("N")[..12]);

    /// <summary>The version of the last decided change that a vector has; 0: it has none.</summary>
    public static double LatestIn(ImmutableDictionary<NodeName, double> vector)
    {
        var latest = 0.0;
        foreach (var (origin, version) in vector)
            if (version > latest && Is(origin)) latest = version;
        return latest;
    }

    /// <summary>The stamp of that change, or the default.</summary>
    public static Stamp LatestStampIn(ImmutableDictionary<NodeName, double> vector) =>
        vector.Where(origin => Is(origin.Key)).Select(origin => new Stamp(origin.Value, origin.Key)).DefaultIfEmpty().Max();

    public static bool Is(NodeName origin) => origin.Value?.StartsWith(Prefix, StringComparison.Ordinal) == true;
}
