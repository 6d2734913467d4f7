using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Numerics;
using System.Text;

namespace Harper.Core.Callers;

/// <summary>Names one write through all attempts to send it. The same name with another user or another body is another write.</summary>
/// <param name="Name">As in <c>X-Harper-Request</c>: the time of the first attempt, a hyphen, and letters that no other write has.</param>
/// <param name="Began">That time, in milliseconds since 1970.</param>
/// <param name="Body">A checksum of the body.</param>
internal readonly record struct RequestId(string Name, long Began, string? User, uint Body)
{
    public const int MostLetters = 80;

    /// <summary>The letters of names and of session tokens.</summary>
    public static readonly SearchValues<byte> Letters = SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"u8);

    /// <summary>Null: the text is no such name.</summary>
    public static RequestId? Parse(ReadOnlySpan<byte> name) =>
        name.Length <= MostLetters && !name.ContainsAnyExcept(Letters) && Utf8Parser.TryParse(name, out long began, out var digits)
            && began is > 0 and < 1L << 50
        && name[digits..] is [(byte)'-', _, ..]
            ? new RequestId(Encoding.ASCII.GetString(name), began, null, 0)
            : null;

    public RequestId For(string? user, ReadOnlySpan<byte> body)
    {
        var sum = (uint)body.Length;
        for (; body.Length >= 8; body = body[8..]) sum = BitOperations.Crc32C(sum, BinaryPrimitives.ReadUInt64LittleEndian(body));
        foreach (var rest in body) sum = BitOperations.Crc32C(sum, rest);
        return this with { User = user, Body = sum };
    }
}
