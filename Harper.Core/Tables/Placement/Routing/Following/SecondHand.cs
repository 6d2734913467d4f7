using System.Collections.Immutable;

namespace Harper.Core.Routing.Following;

/// <summary>How many changes of a silent origin the logs of the others have shown between two versions. Its own log confirms that when it is back.</summary>
internal readonly record struct SecondHand(double After, double Through, long Changes)
{
    /// <summary>Adds this to others, as a part of the one that it continues.</summary>
    public ImmutableHashSet<SecondHand> Into(ImmutableHashSet<SecondHand> others)
    {
        foreach (var before in others)
            if (before.Through == After) return others.Remove(before).Add(new(before.After, Through, before.Changes + Changes));
        return others.Add(this);
    }
}
