using System.Globalization;
using Harper.Core.Operations;

namespace Harper.Core.Backups;

/// <summary>The time to which something is brought back.</summary>
internal static class PastTime
{
    /// <summary>A time without a zone is refused, because a guess that is wrong by hours would look like success.</summary>
    /// <exception cref="OperationError">400: it is no such time.</exception>
    public static DateTime Parse(string text, DateTime now)
    {
        var time = double.TryParse(text, CultureInfo.InvariantCulture, out var milliseconds) && milliseconds is > 1e12 and < 1e13
            ? DateTime.UnixEpoch.AddMilliseconds(milliseconds)
            : DateTime.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AdjustToUniversal, out var written) && written.Kind == DateTimeKind.Utc
                ? written
                : throw OperationError.Bad(
                    $"'{text}' is no time with a zone; write 2026-03-01T12:00:00Z, 2026-03-01T13:00:00+01:00, or milliseconds since 1970");
        return time <= now ? time : throw OperationError.Bad($"{time:u} has not come yet");
    }
}
