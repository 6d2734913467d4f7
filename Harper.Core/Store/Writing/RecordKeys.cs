using System.Text.Json;
using Harper.Core.Keys;
using Harper.Core.Values;

namespace Harper.Core.Operations.Writes;

/// <summary>Reads primary keys from the requests of clients. Values that cannot be keys are refused in the original's words.</summary>
public static class RecordKeys
{
    /// <param name="buffer">The buffer with the record of the value. The key is written behind the record.</param>
    public static RecordKey FromValue(ReadOnlySpan<byte> value, RecordBuffer buffer)
    {
        if (Problem(value) is { } problem) throw problem;
        return Encode(value, buffer);
    }

    /// <summary>
    /// Why a new record may not have this key; null: it may. Records that already exist under such a key came from an original or from a URL, and can be
    /// written like any other.
    /// </summary>
    public static OperationError? Problem(ReadOnlySpan<byte> value)
    {
        var reader = new ValueReader(value);
        return reader.Kind == ValueKind.Text ? TextProblem(reader.ReadText()) : null;
    }

    internal static RecordKey Encode(ReadOnlySpan<byte> value, RecordBuffer buffer)
    {
        if (new ValueReader(value).Kind == ValueKind.Boolean) throw OperationError.Bad("Invalid primary key type: boolean");
        try
        {
            return KeyCodec.FromRecordValue(value, buffer);
        }
        catch (KeyFormatException error)
        {
            throw OperationError.Bad(error.Message);
        }
    }

    /// <summary>The keys of an <c>ids</c> array, for deleting and searching. A null in the array is an error.</summary>
    /// <param name="status">The status of errors. As in the original, searches answer 500 where other operations answer 400.</param>
    public static List<RecordKey> Read(ReadOnlyMemory<byte> ids, int status = 400)
    {
        return ReadNames(ids, null, status).ConvertAll(name => name.Key);
    }

    /// <summary>The keys of an <c>ids</c> array for a table whose key is declared with this type; null: with none.</summary>
    public static List<KeyName> ReadNames(ReadOnlyMemory<byte> ids, string? type, int status = 400)
    {
        var json = new Utf8JsonReader(ids.Span, new JsonReaderOptions { MaxDepth = 64 });
        if (!json.Read() || json.TokenType != JsonTokenType.StartArray) throw new OperationError(status, "'hash_values' must be an array");
        var keys = new List<KeyName>();
        try
        {
            while (json.Read() && json.TokenType != JsonTokenType.EndArray) keys.Add(KeyName.Of(ref json, type));
        }
        catch (Exception error) when (error is KeyFormatException or JsonException)
        {
            throw new OperationError(status, error.Message);
        }
        return keys;
    }

    private static OperationError? TextProblem(ReadOnlySpan<byte> text) => text.IsEmpty || text.SequenceEqual("null"u8) || text.SequenceEqual("undefined"u8)
        ? OperationError.Bad($"Invalid hash value: '{System.Text.Encoding.UTF8.GetString(text)}' is not a valid hash attribute value: "
            + "a primary key cannot be empty, 'null' or 'undefined'")
        : null;
}
