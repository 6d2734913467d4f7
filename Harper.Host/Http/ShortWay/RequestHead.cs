using System.Buffers;
using System.Text;
using Harper.Core.Callers;

namespace Harper.Host.Http.ShortWay;

/// <summary>Where the parts of a request lie that vary. A header that is absent has an empty range, and not all of the body may have come yet.</summary>
internal record struct RequestParts(Range Body, Range Session, Range Name, Range Key);

/// <summary>
/// The bytes of a request's head, without the key in its URL, the body's length and the lines of the session and the request's name. Kestrel has parsed these
/// bytes once. A head that fits means the same, so no second parser of HTTP is needed that could disagree with it.
/// </summary>
internal sealed class RequestHead
{
    /// <summary>For longer bodies the way of the request is a small part of the cost.</summary>
    public const int MostBodyBytes = 16 << 10;

    public const int MostBytes = 4 << 10;

    private const int MostDigits = 5;

    private const int MostKeyLetters = 256;

    /// <summary>These letters mean nothing to HTTP, need no escape, and begin no ending such as <c>.json</c>.</summary>
    private static readonly SearchValues<byte> KeyLetters = SearchValues.Create("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_:@"u8);

    /// <summary>The method and the URL up to the key; empty: the request is an operation.</summary>
    private readonly byte[] _opening;
    private readonly byte[] _before;

    /// <summary>What follows the length; null: the request has no body.</summary>
    private readonly byte[]? _after;

    private RequestHead(byte[] opening, byte[] before, byte[]? after) => (_opening, _before, _after) = (opening, before, after);

    /// <summary>Null: nothing was prepared for requests with this head.</summary>
    public PreparedRequests? Prepared { get; set; }

    private static ReadOnlySpan<byte> LengthHeader => "\r\ncontent-length: "u8;

    private static ReadOnlySpan<byte> SessionHeader => "x-harper-session:"u8;

    private static ReadOnlySpan<byte> NameHeader => "x-harper-request:"u8;

    /// <summary>Null: the bytes do not begin with the whole head of a short request, in the strictest form of HTTP/1.1.</summary>
    public static RequestHead? Of(ReadOnlySpan<byte> request)
    {
        if (request.IndexOf("\r\n\r\n"u8) is not (> 0 and < MostBytes and var end)) return null;
        var head = request[..(end + 4)];
        if ((head.StartsWith("POST / HTTP/1.1\r\n"u8) ? 0..0 : KeyIn(head)) is not { } key) return null;
        var opening = head[..key.Start].ToArray();
        head = head[key.End..];

        // Kestrel also ends a line at a bare line feed, and would then find another end of the head.
        if (head.Count((byte)'\n') != head.Count("\r\n"u8)) return null;
        Span<byte> lower = stackalloc byte[head.Length];
        Ascii.ToLower(head, lower, out var lowered);
        if (lower[..lowered].IndexOf(LengthHeader) is not (> 0 and var line))
            return opening.AsSpan().StartsWith("GET "u8) && WithoutVarying(head) is { } whole ? new RequestHead(opening, whole, null) : null;
        var gap = line + LengthHeader.Length;
        var after = head[(gap + ReadLength(head[gap..], out _))..];
        return after[0] == '\r' && WithoutVarying(head[..gap]) is { } first && WithoutVarying(after) is { } second
            ? new RequestHead(opening, first, second) : null;
    }

    public bool Fits(ReadOnlySpan<byte> request, out RequestParts parts)
    {
        parts = default;
        var (at, length) = (_opening.Length, 0);
        if (at > 0)
        {
            if (!request.StartsWith(_opening) || request[at..].IndexOfAnyExcept(KeyLetters) is not (> 0 and <= MostKeyLetters and var letters)) return false;
            parts.Key = at..(at += letters);
        }

        if (!Follows(request, _before, ref at, ref parts)) return false;
        if (_after is not null)
        {
            at += ReadLength(request[at..], out length);
            if (length is not (> 0 and <= MostBodyBytes) || !Follows(request, _after, ref at, ref parts)) return false;
        }

        parts.Body = at..(at + length);
        return true;
    }

    /// <summary>Null: the first line names no record by a plain key. The path before the key has no dot or escape, so Kestrel takes it as it stands.</summary>
    private static Range? KeyIn(ReadOnlySpan<byte> head)
    {
        var line = head[..head.IndexOf("\r\n"u8)];
        if (!(line.StartsWith("GET /"u8) || line.StartsWith("PUT /"u8) || line.StartsWith("PATCH /"u8)) || !line.EndsWith(" HTTP/1.1"u8)) return null;
        line = line[..^" HTTP/1.1".Length];
        var key = line.LastIndexOf((byte)'/') + 1;
        return key < line.Length && !line[key..].ContainsAnyExcept(KeyLetters) && !line.ContainsAny(".%?#"u8) ? key..line.Length : null;
    }

    /// <summary>Moves over the known bytes, and over one line of each varying header among them.</summary>
    private static bool Follows(ReadOnlySpan<byte> request, ReadOnlySpan<byte> known, ref int at, ref RequestParts parts)
    {
        while (request[at..].CommonPrefixLength(known) is var same && same < known.Length)
        {
            var line = known[..same].LastIndexOf((byte)'\n') + 1;
            at += line;
            known = known[line..];
            if (at == 0 || request[at - 1] != '\n') return false;
            if (parts.Session.End.Value == 0 && TryPass(request, SessionHeader, ref at, out var token)) parts.Session = token;
            else if (parts.Name.End.Value == 0 && TryPass(request, NameHeader, ref at, out var name)) parts.Name = name;
            else return false;
        }
        at += known.Length;
        return true;
    }

    /// <summary>The value may hold only letters that mean nothing to HTTP.</summary>
    private static bool TryPass(ReadOnlySpan<byte> request, ReadOnlySpan<byte> header, ref int at, out Range value)
    {
        value = default;
        var from = at + header.Length + 1;
        if (request.Length < from || !Ascii.EqualsIgnoreCase(request.Slice(at, header.Length), header) || request[from - 1] != ' ') return false;
        var length = request[from..].IndexOfAnyExcept(RequestId.Letters);
        if (length is not (> 0 and <= SessionToken.MostLetters) || !request[(from + length)..].StartsWith("\r\n"u8)) return false;
        (value, at) = (from..(from + length), from + length + 2);
        return true;
    }

    /// <summary>Null: a varying header has a form that only Kestrel reads.</summary>
    private static byte[]? WithoutVarying(ReadOnlySpan<byte> lines)
    {
        var kept = new List<byte>(lines.Length);
        for (var at = 0; at < lines.Length;)
        {
            if (TryPass(lines, SessionHeader, ref at, out _) || TryPass(lines, NameHeader, ref at, out _)) continue;
            var line = lines[at..].IndexOf((byte)'\n') is >= 0 and var end ? lines.Slice(at, end + 1) : lines[at..];
            var name = line[..(line.IndexOf((byte)':') + 1)];
            if (Ascii.EqualsIgnoreCase(name, SessionHeader) || Ascii.EqualsIgnoreCase(name, NameHeader)) return null;
            kept.AddRange(line);
            at += line.Length;
        }
        return [.. kept];
    }

    /// <summary>Returns the number of digits.</summary>
    private static int ReadLength(ReadOnlySpan<byte> text, out int length)
    {
        var digits = length = 0;
        while (digits < Math.Min(MostDigits, text.Length) && char.IsAsciiDigit((char)text[digits])) length = (length * 10) + text[digits++] - '0';
        return digits;
    }
}
