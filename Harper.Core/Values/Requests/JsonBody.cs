using System.Text.Json;

namespace Harper.Core.Operations;

/// <summary>A body that is one JSON value.</summary>
public static class JsonBody
{
    /// <summary>Checks that the body is one complete JSON value with valid texts, and removes a byte order mark.</summary>
    /// <exception cref="OperationError">400: the body is no such value. The message names the place of the error.</exception>
    public static ReadOnlyMemory<byte> Check(ReadOnlyMemory<byte> body)
    {
        if (body.Span.StartsWith("\uFEFF"u8)) body = body[3..];
        if (body.Span.Trim(" \t\r\n"u8).IsEmpty) throw OperationError.Bad("The request needs a body");
        BodyText.Check(body.Span);
        try
        {
            var reader = new Utf8JsonReader(body.Span, new JsonReaderOptions { MaxDepth = OperationEnvelope.MaxDepth });
            while (reader.Read())
            {
            }
            return body;
        }
        catch (JsonException error)
        {
            throw OperationEnvelope.NotJson(error);
        }
    }
}
