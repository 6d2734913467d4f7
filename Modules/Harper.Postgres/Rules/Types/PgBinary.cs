using System.Text;
using Harper.Core.Storage.Layout;

namespace Harper.Core.Sql.Postgres;

/// <summary>The values of each type as they travel: as texts in UTF-8, or in their binary forms.</summary>
internal static class PgBinary
{
    /// <summary>Writes the length and the value.</summary>
    public static void Write(object? value, PgType type, bool isBinary, PgContext context, ByteBuilder to)
    {
        var start = to.UInt32(uint.MaxValue).Length;
        if (value is null) return;
        if (isBinary) PgCodec.Of(type).Send(value, TypeOnWire(type), context, to);
        else Encoding.UTF8.GetBytes(PgText.Of(value, type, context), to);
        to.SetUInt32(start - 4, (uint)(to.Length - start));
    }

    public static string Utf8(ReadOnlySpan<byte> bytes) => System.Text.Unicode.Utf8.IsValid(bytes) && !bytes.Contains((byte)0)
        ? Encoding.UTF8.GetString(bytes) : throw PgError.Of("22021", "invalid byte sequence for encoding \"UTF8\"");

    public static object Read(ReadOnlySpan<byte> bytes, PgType type, PgContext context) =>
        DomainValues.Checked(PgCodec.Of(type).Receive(bytes, TypeOnWire(type), context), type, context)!;

    /// <summary>A domain has the format of its base type, but an array names the domain of its elements.</summary>
    private static PgType TypeOnWire(PgType type) => type.Column is null ? type : type.Base;
}
