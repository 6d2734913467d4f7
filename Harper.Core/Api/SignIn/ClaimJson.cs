using System.Buffers;
using System.Buffers.Text;
using System.Text.Json;

namespace Harper.Core.SignIn;

/// <summary>Reads claims strictly, so that all who look at them later see the same, and none fails on them.</summary>
internal static class ClaimJson
{
    private static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false, MaxDepth = 16 };

    /// <summary>Null: the bytes are no such object.</summary>
    public static JsonElement? Read(ReadOnlySpan<byte> json)
    {
        try
        {
            var claims = JsonElement.Parse(json, Strict);

            // Half of a surrogate pair shows only when its text is used.
            using (var trial = new Utf8JsonWriter(new ArrayBufferWriter<byte>())) claims.WriteTo(trial);
            return claims.ValueKind == JsonValueKind.Object && System.Text.Unicode.Utf8.IsValid(json) ? claims : null;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>What a JWT says, whoever has signed it; null: the text is none.</summary>
    public static (JsonElement Head, JsonElement Claims)? OfToken(string token) =>
        token.Split('.', 4) is [var first, var second, _] && Decode(first) is { } head && Decode(second) is { } claims ? (head, claims) : null;

    private static JsonElement? Decode(string part)
    {
        var bytes = new byte[Base64Url.GetMaxDecodedLength(part.Length)];
        return Base64Url.DecodeFromChars(part, bytes, out _, out var length) == OperationStatus.Done ? Read(bytes.AsSpan(0, length)) : null;
    }
}
