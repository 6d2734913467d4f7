using Harper.Core.Time;

namespace Harper.Host.Security.SignIn;

/// <summary>The last refusals, for an operator who does not have the token. Safe for any thread.</summary>
internal sealed class RefusedTokens(IClock clock)
{
    private const int Most = 50, LongestText = 400;

    private readonly List<Refused> _last = [];

    /// <summary>The latest comes first.</summary>
    public List<Refused> List()
    {
        lock (_last) return [.. _last];
    }

    public Refused Note(string? name, string reason)
    {
        var refused = new Refused((long)clock.NowMs, name is null ? null : Tame(name), Tame(reason), 1);
        lock (_last)
        {
            if (_last.Find(one => (one.Name, one.Reason) == (refused.Name, refused.Reason)) is { } same && _last.Remove(same))
                refused = refused with { Count = same.Count + 1 };
            _last.Insert(0, refused);
            if (_last.Count > Most) _last.RemoveAt(Most);
        }

        return refused;
    }

    /// <summary>Strangers choose parts of these texts, which reach logs and terminals.</summary>
    private static string Tame(string text) => string.Concat(text.EnumerateRunes().Take(LongestText).Where(rune => !System.Text.Rune.IsControl(rune)));

    /// <param name="Name">Whose the token says that it is.</param>
    internal sealed record Refused(long Time, string? Name, string Reason, long Count);
}
