using Harper.Core.Keys;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>Recognizes the exceptions that unreadable bytes cause when a change is merged.</summary>
internal static class MalformedChange
{
    public static bool Is(Exception exception) =>
        exception is ValueFormatException or KeyFormatException or InvalidDataException or ArgumentException or IndexOutOfRangeException;
}
