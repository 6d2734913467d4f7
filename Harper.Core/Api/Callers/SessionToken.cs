using System.Buffers;
using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using Harper.Core.Identity;
using Harper.Core.Positions;

namespace Harper.Core.Callers;

/// <summary>One thing that a node must have: an origin's changes to a database up to a version, or a table that was just created.</summary>
/// <param name="Key">The hash of the database's name, then that of the origin's or the table's.</param>
/// <param name="Version">For a table: the time of its creation, with a minus.</param>
internal readonly record struct SessionMark(ulong Key, double Version)
{
    public uint Database => (uint)(Key >> 32);

    public bool IsTable => Version < 0;

    public double Time => Math.Abs(Version);

    public static ulong KeyOf(DatabaseName database, NodeName origin) => ((ulong)Hash(database.Value) << 32) | Hash(origin.Value);

    public static ulong KeyOf(DatabaseName database, TableName table) => ((ulong)Hash(database.Value) << 32) | ~Hash(table.Value);

    /// <summary>FNV-1a, which is the same in every process.</summary>
    public static uint Hash(string name)
    {
        var hash = 2166136261;
        foreach (var letter in name) hash = (hash ^ letter) * 16777619;
        return hash;
    }
}

/// <summary>
/// What a caller has written or seen, as <c>X-Harper-Session</c> carries it: in base64url the form, the issuer, and sixteen bytes for each mark. The C#
/// client merges tokens too, so a change of this layout needs another form.
/// </summary>
/// <param name="issuer">Names the run of a node that has all the marks, and need not look again; 0: none.</param>
internal sealed class SessionToken(ulong issuer, SessionMark[] marks)
{
    public const int MostMarks = 100;

    public const int MostLetters = (((HeadBytes + (MostMarks * MarkBytes)) * 4) + 2) / 3;

    private const int HeadBytes = 9, MarkBytes = 16;
    private const byte Form = 1;

    public ulong Issuer => issuer;

    public SessionMark[] Marks => marks;

    /// <summary>The token may have lost marks.</summary>
    public bool IsFull => marks.Length >= MostMarks;

    /// <summary>No lost mark was newer. The newest mark of each origin stays however old it is, so it tells nothing of that.</summary>
    public double LostUpTo => field > 0 ? field : field = marks.OrderByDescending(mark => mark.Time).GroupBy(mark => (uint)mark.Key)
        .SelectMany(ofOrigin => ofOrigin.Skip(1)).Select(mark => mark.Time).DefaultIfEmpty(marks.Max(mark => mark.Time)).Min();

    public byte[] Utf8 => field ??= Encode();

    public string Text => field ??= Encoding.ASCII.GetString(Utf8);

    /// <summary>Changes of originals are left out, because they reach the nodes in no order that a version could stand for.</summary>
    public static SessionToken Of(ulong issuer, DatabaseName database, ReplicationPositions positions)
    {
        var (vector, count) = (positions.CopyVector, 0);
        var marks = new SessionMark[vector.Count];
        foreach (var (origin, version) in vector)
            if (version > 0 && !positions.Cursors.ContainsKey(origin)) marks[count++] = new SessionMark(SessionMark.KeyOf(database, origin), version);
        return Bounded(issuer, count == marks.Length ? marks : marks[..count]);
    }

    /// <summary>Null: the text is no token.</summary>
    public static SessionToken? Parse(ReadOnlySpan<byte> text)
    {
        if (text.Length > MostLetters) return null;
        Span<byte> bytes = stackalloc byte[Base64Url.GetMaxDecodedLength(text.Length)];
        if (Base64Url.DecodeFromUtf8(text, bytes, out _, out var length) != OperationStatus.Done) return null;
        if (length < HeadBytes || bytes[0] != Form || (length - HeadBytes) % MarkBytes != 0) return null;
        var marks = new SessionMark[(length - HeadBytes) / MarkBytes];
        for (var i = 0; i < marks.Length; i++)
        {
            var mark = bytes[(HeadBytes + (i * MarkBytes))..];
            marks[i] = new SessionMark(BinaryPrimitives.ReadUInt64BigEndian(mark), BinaryPrimitives.ReadDoubleBigEndian(mark[8..]));
            if (!double.IsFinite(marks[i].Version)) return null;
        }
        return new SessionToken(BinaryPrimitives.ReadUInt64BigEndian(bytes[1..]), marks);
    }

    /// <summary>This token with all that further marks ask for. Beyond <see cref="MostMarks"/> the oldest go.</summary>
    public SessionToken With(ReadOnlySpan<SessionMark> others)
    {
        var merged = marks;
        foreach (var other in others)
        {
            var at = 0;
            while (at < merged.Length && merged[at].Key != other.Key) at++;
            if (at == merged.Length) merged = [.. merged, other];
            else if (merged[at].Time < other.Time) (merged = merged == marks ? [.. marks] : merged)[at] = other;
        }
        return merged == marks ? this : Bounded(issuer, merged);
    }

    /// <summary>A full token with those of these marks that it may have lost. It is too long to be sent.</summary>
    public SessionToken WithLost(IEnumerable<SessionMark> known)
    {
        var upTo = LostUpTo;
        var all = marks.Concat(known.Select(mark => mark with { Version = Math.Min(mark.Version, upTo) }));
        return new(issuer, [.. all.OrderByDescending(mark => mark.Time).DistinctBy(mark => mark.Key)]);
    }

    private static SessionToken Bounded(ulong issuer, SessionMark[] marks) =>
        new(issuer, marks.Length <= MostMarks ? marks : [.. ByWorth(marks).Take(MostMarks)]);

    /// <summary>The newest mark of each origin comes first: a node that is cut off from an older change of that origin lacks this one too.</summary>
    private static IEnumerable<SessionMark> ByWorth(SessionMark[] marks)
    {
        var newest = marks.OrderByDescending(mark => mark.Time).ToList();
        return newest.DistinctBy(mark => (uint)mark.Key).Union(newest);
    }

    private byte[] Encode()
    {
        Span<byte> bytes = stackalloc byte[HeadBytes + (marks.Length * MarkBytes)];
        bytes[0] = Form;
        BinaryPrimitives.WriteUInt64BigEndian(bytes[1..], issuer);
        for (var i = 0; i < marks.Length; i++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(bytes[(HeadBytes + (i * MarkBytes))..], marks[i].Key);
            BinaryPrimitives.WriteDoubleBigEndian(bytes[(HeadBytes + (i * MarkBytes) + 8)..], marks[i].Version);
        }
        return Base64Url.EncodeToUtf8(bytes);
    }
}
