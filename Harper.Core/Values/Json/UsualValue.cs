using System.Text.Json;

namespace Harper.Core.Json;

/// <summary>The values that an attribute's type is known to take unchanged, so that its policy need not be asked for them.</summary>
internal enum UsualValue : byte { None, Text, SmallInteger }

internal static class UsualValues
{
    /// <summary>Nine digits fit every type of number.</summary>
    private const int MostDigits = 9;

    public static bool Includes(this UsualValue usual, ref Utf8JsonReader json) => usual switch
    {
        UsualValue.Text => json.TokenType == JsonTokenType.String && !ExactValue.Is(ref json),
        UsualValue.SmallInteger => json.TokenType == JsonTokenType.Number && json.ValueSpan.Length is > 0 and <= MostDigits && !json.ValueSpan.ContainsAny(".eE"u8),
        _ => false,
    };
}
