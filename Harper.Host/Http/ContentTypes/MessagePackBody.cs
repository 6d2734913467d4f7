using System.Globalization;
using System.Numerics;
using System.Text;
using Harper.Core.Operations;
using MessagePack;

namespace Harper.Host.Http.ContentTypes;

/// <summary>Reads a MessagePack body as the original's decoder understands it: dates by extension -1, undefined by extension 0, big integers in 64 bits or by extension 0x42.</summary>
internal static class MessagePackBody
{
    private const sbyte UndefinedType = 0, BigIntegerType = 0x42;

    /// <exception cref="OperationError">400: the body is not complete, is not MessagePack, or has values that no record can hold.</exception>
    public static ReadOnlyMemory<byte> ToJson(ReadOnlyMemory<byte> body) => ToJson(body, exact: false);

    /// <param name="exact">True if the whole body is a record: every value is kept exactly, even if JSON has no form for it.</param>
    public static ReadOnlyMemory<byte> ToJson(ReadOnlyMemory<byte> body, bool exact)
    {
        var reader = new MessagePackTokens(body.Span);
        using var json = new BodyAsJson(body.Length, exact);
        try
        {
            Value(ref reader, json);
        }
        catch (Exception error) when (error is OverflowException or InvalidOperationException or ArgumentException)
        {
            throw reader.Invalid(error.Message);
        }
        if (!reader.IsAtEnd) throw OperationError.Bad("Data read, but end of buffer not reached");
        return json.Finish();
    }

    private static void Value(ref MessagePackTokens reader, BodyAsJson json)
    {
        switch (reader.NextType)
        {
            case MessagePackType.Integer:
                Integer(ref reader, json);
                break;
            case MessagePackType.Float:
                json.Float(reader.Double());
                break;
            case MessagePackType.Boolean:
                json.Boolean(reader.Boolean());
                break;
            case MessagePackType.Nil:
                reader.Nil();
                json.Null();
                break;
            case MessagePackType.String:
                json.Text(reader.Text());
                break;
            case MessagePackType.Binary:
                json.Binary(reader.Binary());
                break;
            case MessagePackType.Array:
                json.BeginArray();
                for (var left = reader.ArrayHeader(); left > 0; left--) Value(ref reader, json);
                json.EndArray();
                break;
            case MessagePackType.Map:
                json.BeginObject();
                for (var left = reader.MapHeader(); left > 0; left--)
                {
                    Name(ref reader, json);
                    Value(ref reader, json);
                }
                json.EndObject();
                break;
            case MessagePackType.Extension:
                Extension(ref reader, json);
                break;
            default:
                throw reader.Invalid($"no value begins with 0x{reader.NextCode:x2}");
        }
    }

    private static void Integer(ref MessagePackTokens reader, BodyAsJson json)
    {
        if (reader.NextCode == MessagePackCode.UInt64) json.Integer((BigInteger)reader.UInt64());
        else json.Integer(reader.Int64());
    }

    private static void Name(ref MessagePackTokens reader, BodyAsJson json)
    {
        if (reader.NextType == MessagePackType.String) json.Name(reader.Text());
        else if (reader.NextType == MessagePackType.Integer) json.Name(Encoding.UTF8.GetBytes(reader.Int64().ToString(CultureInfo.InvariantCulture)));
        else throw OperationError.Bad("The names in a MessagePack map must be texts");
    }

    private static void Extension(ref MessagePackTokens reader, BodyAsJson json)
    {
        var type = reader.NextExtensionType();
        switch (type)
        {
            case ReservedMessagePackExtensionTypeCode.DateTime:
                json.Date(Math.Floor((reader.Timestamp() - DateTime.UnixEpoch).TotalMilliseconds));
                break;
            case UndefinedType:
                reader.Extension();
                json.Undefined();
                break;
            case BigIntegerType:
                json.Integer(new BigInteger(reader.Extension(), isBigEndian: true));
                break;
            default:
                throw OperationError.Bad($"MessagePack extension {type} is not supported: send dates as timestamps, and no other extensions");
        }
    }
}
