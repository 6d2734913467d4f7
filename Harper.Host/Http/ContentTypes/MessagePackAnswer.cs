using System.Buffers;
using System.Buffers.Binary;
using System.Text.Json;
using Harper.Core.Operations;
using Harper.Core.Values;
using MessagePack;
using SerializerFoundation;

namespace Harper.Host.Http.ContentTypes;

/// <summary>
/// Writes MessagePack as the original does. A list begins with its length, so it is kept in memory until its end, up to a bound. As a sequence, an answer is
/// one value after the other and needs no length.
/// </summary>
internal sealed class MessagePackAnswer(bool asSequence = false) : IAnswerForm
{
    private const int MaxKeptBytes = 256 << 20;
    private const sbyte UndefinedType = 0, BigIntegerType = 0x42;

    private readonly ArrayBufferWriter<byte> _kept = new(4096);
    private int _count = -1;

    public void BeginArray(IBufferWriter<byte> output) => _count = asSequence ? -1 : 0;

    public void EndArray(IBufferWriter<byte> output)
    {
    }

    public void Finish(IBufferWriter<byte> output)
    {
        if (_count >= 0)
        {
            var writer = new BufferWriterWriteBuffer(output);
            writer.WriteArrayHeader(_count);
            writer.Flush();
        }
        output.Write(_kept.WrittenSpan);
    }

    public void Element(ReadOnlySpan<byte> json, IBufferWriter<byte> output)
    {
        if (_count >= 0) _count++;
        var reader = JsonPieces.Reader(json);
        var writer = new BufferWriterWriteBuffer(_kept);
        do Write(ref reader, ref writer);
        while (reader.Read());
        writer.Flush();
        if (asSequence)
        {
            output.Write(_kept.WrittenSpan);
            _kept.ResetWrittenCount();
            return;
        }
        if (_kept.WrittenCount > MaxKeptBytes)
            throw OperationError.Bad($"The answer is larger than {MaxKeptBytes >> 20} MiB, which MessagePack answers may have: ask with limit and offset, or for JSON or CBOR");
    }

    private static void Write(ref Utf8JsonReader reader, ref BufferWriterWriteBuffer writer)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                writer.WriteMapHeader(JsonPieces.Count(reader));
                break;
            case JsonTokenType.StartArray:
                writer.WriteArrayHeader(JsonPieces.Count(reader));
                break;
            case JsonTokenType.EndObject or JsonTokenType.EndArray:
                break;
            case JsonTokenType.String when JsonPieces.Exact(ref reader) is { IsEmpty: false } exact:
                Exact(new ValueReader(exact), ref writer);
                break;
            case JsonTokenType.String or JsonTokenType.PropertyName:
                writer.WriteString(JsonPieces.Text(ref reader));
                break;
            case JsonTokenType.Number when JsonPieces.IsInteger(ref reader, out var integer):
                writer.WriteInt64(integer);
                break;
            case JsonTokenType.Number:
                writer.WriteDouble(reader.GetDouble());
                break;
            case JsonTokenType.True or JsonTokenType.False:
                writer.WriteBoolean(reader.TokenType == JsonTokenType.True);
                break;
            default:
                writer.WriteNil();
                break;
        }
    }

    /// <summary>The library writes only the years of a <see cref="DateTime"/>, so far dates get the timestamp of 96 bits here.</summary>
    private static void Timestamp(long milliseconds, ref BufferWriterWriteBuffer writer)
    {
        if (Math.Abs(milliseconds) < 6e13)
        {
            writer.WriteTimestamp(DateTime.UnixEpoch.AddTicks(milliseconds * TimeSpan.TicksPerMillisecond));
            return;
        }
        var (bytes, rest) = (new byte[12], ((milliseconds % 1000) + 1000) % 1000);
        BinaryPrimitives.WriteUInt32BigEndian(bytes, (uint)rest * 1_000_000);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(4), (milliseconds - rest) / 1000);
        Extension(ReservedMessagePackExtensionTypeCode.DateTime, bytes, ref writer);
    }

    private static void Extension(sbyte type, scoped ReadOnlySpan<byte> data, ref BufferWriterWriteBuffer writer)
    {
        writer.WriteExtHeader(type, data.Length);
        writer.WriteRaw(data);
    }

    private static void Exact(ValueReader value, ref BufferWriterWriteBuffer writer)
    {
        switch (value.Kind)
        {
            case ValueKind.Binary:
                writer.WriteBinary(value.ReadBinary());
                break;
            case ValueKind.Date when value.ReadDate() is var milliseconds && double.IsFinite(milliseconds):
                Timestamp((long)milliseconds, ref writer);
                break;
            case ValueKind.BigInteger when value.ReadBigInteger() is var integer:
                if (!JsonPieces.FitsIn64Bits(integer)) Extension(BigIntegerType, integer.ToByteArray(isBigEndian: true), ref writer);
                else if (integer > long.MaxValue) writer.WriteForcedUInt64((ulong)integer);
                else writer.WriteForcedInt64((long)integer);
                break;
            case ValueKind.Number:
                writer.WriteDouble(value.ReadNumber());
                break;
            default:
                Extension(UndefinedType, [0], ref writer);
                break;
        }
    }
}
