using System.Text;

namespace Harper.Host.Http.ShortWay;

/// <summary>
/// The bytes of a request's head, with a gap in the place of the body's length. Kestrel has parsed these bytes once. A head that fits means the same, so no
/// second parser of HTTP is needed that could disagree with it.
/// </summary>
internal sealed class RequestHead
{
    /// <summary>For longer bodies the way of the request is a small part of the cost.</summary>
    public const int MostBodyBytes = 16 << 10;

    public const int MostBytes = 4 << 10;

    private const int MostDigits = 5;

    private readonly byte[] _before;
    private readonly byte[] _after;

    private RequestHead(byte[] before, byte[] after) => (_before, _after) = (before, after);

    private static ReadOnlySpan<byte> LengthHeader => "\r\ncontent-length: "u8;

    /// <summary>Null: the bytes do not begin with the whole head of a short operation, in the strictest form of HTTP/1.1.</summary>
    public static RequestHead? Of(ReadOnlySpan<byte> request)
    {
        if (!request.StartsWith("POST / HTTP/1.1\r\n"u8) || request.IndexOf("\r\n\r\n"u8) is not (> 0 and < MostBytes and var end)) return null;
        var head = request[..(end + 4)];

        // Kestrel also ends a line at a bare line feed, and would then find another end of the head.
        if (head.Count((byte)'\n') != head.Count("\r\n"u8)) return null;
        Span<byte> lower = stackalloc byte[head.Length];
        Ascii.ToLower(head, lower, out var lowered);
        if (lower[..lowered].IndexOf(LengthHeader) is not (> 0 and var line)) return null;
        var gap = line + LengthHeader.Length;
        var after = head[(gap + ReadLength(head[gap..], out _))..];
        return after[0] == '\r' ? new RequestHead(head[..gap].ToArray(), after.ToArray()) : null;
    }

    /// <param name="body">Where the body lies. Not all of it may have come yet.</param>
    public bool Fits(ReadOnlySpan<byte> request, out Range body)
    {
        body = default;
        if (!request.StartsWith(_before)) return false;
        var after = _before.Length + ReadLength(request[_before.Length..], out var length);
        body = (after + _after.Length)..(after + _after.Length + length);
        return length is > 0 and <= MostBodyBytes && request[after..].StartsWith(_after);
    }

    /// <summary>Returns the number of digits.</summary>
    private static int ReadLength(ReadOnlySpan<byte> text, out int length)
    {
        var digits = length = 0;
        while (digits < Math.Min(MostDigits, text.Length) && char.IsAsciiDigit((char)text[digits])) length = (length * 10) + text[digits++] - '0';
        return digits;
    }
}
