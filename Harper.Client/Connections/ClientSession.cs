using System.Buffers.Binary;

namespace Harper.Client;

/// <summary>
/// Holds the token of <c>X-Harper-Session</c> for all threads of a client. A token is a form, the eight bytes of the node that has all of it, and marks of
/// sixteen bytes: what is counted, and up to which version.
/// </summary>
/// <param name="patience">How long reads fail while no node has what the token names.</param>
internal sealed class ClientSession(TimeSpan patience)
{
    private const int HeadBytes = 9, MarkBytes = 16, MostMarks = 100;
    private const byte Form = 1;

    private readonly object _lock = new();
    private string? _token;
    private long? _lackedSince;

    public string? Token => Volatile.Read(ref _token);

    private bool IsOverdue => patience != Timeout.InfiniteTimeSpan && Environment.TickCount64 - _lackedSince >= patience.TotalMilliseconds;

    /// <summary>Writes do not wait again for what no node had a moment ago.</summary>
    public string? For(bool isRead)
    {
        lock (_lock) return isRead || _lackedSince is null || IsOverdue ? _token : null;
    }

    /// <summary>Takes the token of an answer, which covers the one that was sent. Other answers may have come meanwhile.</summary>
    public void Take(string? sent, string answered)
    {
        lock (_lock)
        {
            if (sent is not null) _lackedSince = null;
            if (_token != answered) _token = _token is null || _token == sent ? answered : Merge(_token, answered, sent) ?? answered;
        }
    }

    /// <exception cref="ArgumentException">The text is no token.</exception>
    public void Add(string session)
    {
        if (Decode(session) is null)
            throw new ArgumentException("The text is no session: pass HarperClient.Session or X-Harper-Session as it is", nameof(session));
        lock (_lock) _token = (_token is null ? null : Merge(_token, session, null)) ?? session;
    }

    /// <summary>Notes that no node has what the token names. True: that has lasted too long, and the token is given up.</summary>
    /// <param name="givesUp">This call has given it up, and no earlier one.</param>
    public bool Lack(string sent, out bool givesUp)
    {
        givesUp = false;
        lock (_lock)
        {
            if (_token is null) return true;
            _lackedSince ??= Environment.TickCount64;
            if (!IsOverdue) return false;
            (_token, _lackedSince) = (_token == sent || Decode(_token) is not { } own ? null : Encode(0, Beyond(own.Marks, sent)), null);
            return givesUp = true;
        }
    }

    /// <summary>Null: one of them has a form that this client does not know.</summary>
    private static string? Merge(string current, string answered, string? sent)
    {
        if (Decode(current) is not { } own || Decode(answered) is not var (issuer, marks)) return null;
        var isCovered = true;
        foreach (var (key, version) in Beyond(own.Marks, sent))
            if (Math.Abs(version) > Math.Abs(marks.GetValueOrDefault(key))) (marks[key], isCovered) = (version, false);
        return isCovered ? answered : Encode(own.Issuer == issuer ? issuer : 0, marks);
    }

    /// <summary>The marks that a sent token did not have. The node has answered for the others, and has left out those of dropped databases.</summary>
    private static Dictionary<ulong, double> Beyond(Dictionary<ulong, double> marks, string? sent)
    {
        foreach (var (key, version) in (sent is null ? null : Decode(sent)?.Marks) ?? [])
            if (marks.GetValueOrDefault(key) == version) marks.Remove(key);
        return marks;
    }

    private static (ulong Issuer, Dictionary<ulong, double> Marks)? Decode(string token)
    {
        Span<byte> bytes = stackalloc byte[HeadBytes + (MostMarks * MarkBytes)];
        if (token.Any(letter => !char.IsAsciiLetterOrDigit(letter) && letter is not ('-' or '_'))) return null;
        var padded = token.Replace('-', '+').Replace('_', '/').PadRight((token.Length + 3) / 4 * 4, '=');
        if (!Convert.TryFromBase64String(padded, bytes, out var length) || length < HeadBytes || bytes[0] != Form || (length - HeadBytes) % MarkBytes != 0)
            return null;
        Dictionary<ulong, double> marks = [];
        for (var at = HeadBytes; at < length; at += MarkBytes)
        {
            var version = marks[BinaryPrimitives.ReadUInt64BigEndian(bytes[at..])] = BinaryPrimitives.ReadDoubleBigEndian(bytes[(at + 8)..]);
            if (!double.IsFinite(version)) return null;
        }
        return (BinaryPrimitives.ReadUInt64BigEndian(bytes[1..]), marks);
    }

    private static string Encode(ulong issuer, Dictionary<ulong, double> marks)
    {
        Span<byte> bytes = stackalloc byte[HeadBytes + (Math.Min(marks.Count, MostMarks) * MarkBytes)];
        bytes[0] = Form;
        BinaryPrimitives.WriteUInt64BigEndian(bytes[1..], issuer);
        var at = HeadBytes;

        // The newest mark of each node stays, because it stands for that node's older ones.
        var newest = marks.OrderByDescending(mark => Math.Abs(mark.Value)).ToList();
        foreach (var (key, version) in (marks.Count <= MostMarks ? newest : newest.DistinctBy(mark => (uint)mark.Key).Union(newest)).Take(MostMarks))
        {
            BinaryPrimitives.WriteUInt64BigEndian(bytes[at..], key);
            BinaryPrimitives.WriteDoubleBigEndian(bytes[(at + 8)..], version);
            at += MarkBytes;
        }
        return Convert.ToBase64String(bytes).TrimEnd('=').Replace('+', '-').Replace('/', '_');
    }
}
