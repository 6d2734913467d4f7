using System.Buffers;
using System.Text;

namespace Harper.Core.Mqtt;

/// <summary>The standard lets a client hang up on a control character or a noncharacter, so one such text could cut off all subscribers.</summary>
internal static class MqttText
{
    public static bool IsAllowed(ReadOnlySpan<char> text)
    {
        if (!text.ContainsAnyExceptInRange(' ', '~')) return true;
        foreach (var rune in text.EnumerateRunes())
        {
            if (!IsAllowed(rune)) return false;
        }
        return true;
    }

    public static bool IsAllowed(ReadOnlySpan<byte> utf8)
    {
        if (!utf8.ContainsAnyExceptInRange((byte)' ', (byte)'~')) return true;
        for (int length; !utf8.IsEmpty; utf8 = utf8[length..])
        {
            if (Rune.DecodeFromUtf8(utf8, out var rune, out length) != OperationStatus.Done || !IsAllowed(rune)) return false;
        }
        return true;
    }

    private static bool IsAllowed(Rune rune) => !Rune.IsControl(rune) && rune.Value is not (>= 0xFDD0 and <= 0xFDEF) && (rune.Value & 0xFFFE) != 0xFFFE;
}
