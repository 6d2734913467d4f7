using System.Buffers;
using System.Numerics;

namespace Harper.Core.Values;

/// <summary>Encodes single values.</summary>
internal static class EncodedValue
{
    private delegate void Writing<in T>(ValueWriter writer, T value);

    public static byte[] Of(bool truth) => Of(truth, static (writer, value) => writer.Boolean(value));

    public static byte[] Of(double number) => Of(number, static (writer, value) => writer.Number(value));

    public static byte[] Of(BigInteger whole) => Of(whole, static (writer, value) => writer.BigInteger(value));

    public static byte[] Of(string text) => Of(text, static (writer, value) => writer.Text(value.AsSpan()));

    private static byte[] Of<T>(T value, Writing<T> write)
    {
        var output = new ArrayBufferWriter<byte>(32);
        write(new ValueWriter(output), value);
        return output.WrittenSpan.ToArray();
    }
}
