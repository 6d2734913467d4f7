namespace Harper.Host.Configuration;

/// <summary>Finds the name that a misspelt one probably means, by edit distance. Two swapped neighbours count as one edit.</summary>
internal static class NearestName
{
    /// <summary>The candidate with the smallest distance, if it is at most a third of the name's length (and at least 2).</summary>
    public static string? Find(string name, IEnumerable<string> candidates)
    {
        string? best = null;
        var bestDistance = Math.Max(2, name.Length / 3) + 1;
        foreach (var candidate in candidates)
        {
            if (Math.Abs(candidate.Length - name.Length) >= bestDistance) continue;
            var distance = Distance(name, candidate);
            if (distance < bestDistance) (best, bestDistance) = (candidate, distance);
        }
        return best;
    }

    internal static int Distance(string left, string right) => Core.Operations.EditDistance.Between(left, right);
}
