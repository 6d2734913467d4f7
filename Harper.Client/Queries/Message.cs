using System.Text.Json.Serialization;

namespace Harper.Client;

/// <summary>A message that was published to a table.</summary>
/// <param name="Key">The key that it was published to, of the type of the key's property; null: the table itself.</param>
/// <param name="Place">A later listener can go on after this message, at any node.</param>
public sealed record Message<TValue>(object? Key, TValue? Value, string Place);

/// <summary>A payload that is no JSON, as devices publish it over MQTT.</summary>
public sealed class MessageBytes(ReadOnlyMemory<byte> data, string contentType = "application/octet-stream")
{
    [JsonPropertyName("data")]
    public ReadOnlyMemory<byte> Data => data;

    [JsonPropertyName("contentType")]
    public string ContentType => contentType;
}
