using Harper.Core.Operations;
using Harper.Core.Time;

namespace Harper.Actors.Operations.Users;

/// <summary>Reads how long a token is to be valid: a number of seconds, or a number with a unit (<c>20h</c>, <c>1 day</c>).</summary>
internal static class TokenLife
{
    private static readonly TimeSpan Longest = TimeSpan.FromDays(3650);

    /// <summary>Null: the configured time.</summary>
    public static TimeSpan? Parse(OperationFields fields)
    {
        if (!fields.Has("expires_in") || fields.IsNull("expires_in")) return null;
        TimeSpan? life = fields.Number("expires_in") is { } seconds
            ? seconds > 0 && seconds <= Longest.TotalSeconds ? TimeSpan.FromSeconds(seconds) : null
            // A text without a unit counts milliseconds, as in the original.
            : fields.Text("expires_in") is { } text ? DurationText.Parse(text, TimeSpan.FromMilliseconds(1), monthIsCapital: false) : null;
        if (life > Longest || fields.Number("expires_in") > Longest.TotalSeconds) throw OperationError.Bad($"'expires_in' cannot exceed {Longest.Days} days");
        return life is { } span && span > TimeSpan.Zero
            ? span
            : throw OperationError.Bad("\"expiresIn\" should be a number of seconds or string representing a timespan eg: \"1d\", \"20h\", 60");
    }
}
