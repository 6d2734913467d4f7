using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Prepared;
using Harper.Core.Callers;
using Harper.Core.Rest;
using Harper.Host.Http.Callers;
using Microsoft.AspNetCore.WebUtilities;

namespace Harper.Host.Http.ShortWay;

/// <summary>Makes the bytes of one answer after the other, with the headers that <see cref="AnswerWriter"/> and Kestrel would give it, and one that tells it apart.</summary>
internal sealed class ShortAnswer : IDisposable
{
    /// <summary>The head is written last, because it holds the length. It is written backwards into this room before the body.</summary>
    private const int HeadBytes = 576 + SessionToken.MostLetters;

    private static DatedHeaders _dated = new(-1, []);

    private readonly ArrayBufferWriter<byte> _bytes = new(4096);
    private readonly Utf8JsonWriter _json;

    public ShortAnswer() => _json = new Utf8JsonWriter(_bytes, AnswerWriter.Json);

    /// <summary>Whether the memory has grown beyond what an idle connection should keep.</summary>
    public bool IsLarge => _bytes.Capacity > 32 << 10;

    /// <summary>Forgets what was written, and returns the writer for a body.</summary>
    public Utf8JsonWriter Begin()
    {
        _json.Reset();
        _bytes.ResetWrittenCount();
        _bytes.Advance(HeadBytes);
        return _json;
    }

    /// <param name="refusal">Replaces the body that was written; null: the status is 200.</param>
    public ReadOnlySpan<byte> EndBody(OperationAnswer? refusal)
    {
        refusal?.Write(Begin());
        _json.Flush();
        return _bytes.WrittenSpan[HeadBytes..];
    }

    /// <summary>Puts the head before the body that has ended.</summary>
    /// <param name="record">Has the status and the headers; null: the request was an operation.</param>
    public ReadOnlySpan<byte> End(
        long started, OperationAnswer? refusal, PreparedRecord? record, ReadOnlySpan<byte> keepAlive, ReadOnlySpan<byte> session, WriteOutcomeKind outcome)
    {
        var all = System.Runtime.InteropServices.MemoryMarshal.AsMemory(_bytes.WrittenMemory).Span;
        var room = all[..HeadBytes];
        var microseconds = Stopwatch.GetElapsedTime(started).Ticks / TimeSpan.TicksPerMicrosecond;
        Prepend(ref room, "\r\n\r\n"u8);
        Prepend(ref room, microseconds % 1000, leastDigits: 3);
        Prepend(ref room, "."u8);
        Prepend(ref room, microseconds / 1000);
        Prepend(ref room, Headers());
        Prepend(ref room, session);
        Prepend(ref room, "\r\nX-Harper-Session: "u8);
        if (outcome != WriteOutcomeKind.Ran) Prepend(ref room, Encoding.ASCII.GetBytes($"\r\nX-Harper-Outcome: {NamedRequest.TextOf(outcome)}"));
        Prepend(ref room, keepAlive);
        var status = refusal?.Status ?? record?.Answered.Status ?? 200;
        if (refusal is null && record is not null && status != 204) PrependOfRead(ref room, record);
        if (all.Length > HeadBytes) Prepend(ref room, "\r\nContent-Type: application/json"u8);
        if (status != 204) Prepend(ref room, all.Length - HeadBytes);
        Prepend(ref room, refusal is not null ? BeginningOf(refusal) : status switch
        {
            200 => "HTTP/1.1 200 OK\r\nContent-Length: "u8,
            204 => "HTTP/1.1 204 No Content"u8,
            _ => "HTTP/1.1 404 Not Found\r\nContent-Length: "u8,
        });
        return all[room.Length..];
    }

    public void Dispose() => _json.Dispose();

    private static byte[] BeginningOf(OperationAnswer refusal) => Encoding.ASCII.GetBytes(
        $"HTTP/1.1 {refusal.Status} {ReasonPhrases.GetReasonPhrase(refusal.Status)}\r\n{(refusal.RetryAfterSeconds is { } seconds ? $"Retry-After: {seconds}\r\n" : "")}Content-Length: ");

    private static void PrependOfRead(ref Span<byte> room, PreparedRecord record)
    {
        Prepend(ref room, "\r\nVary: Accept\r\nCache-Control: private, no-cache"u8);
        if (record.Answered is not (_, { } tag, { } modified)) return;
        var time = DateTime.UnixEpoch.AddMilliseconds(RecordDates.Of(modified, (DateTime.UtcNow - DateTime.UnixEpoch).TotalMilliseconds));
        Span<byte> lines = stackalloc byte[96];
        Utf8.TryWrite(lines, $"\r\nETag: \"{tag}\"\r\nLast-Modified: {time:r}", out var length);
        Prepend(ref room, lines[..length]);
    }

    private static byte[] Headers()
    {
        var (dated, second) = (_dated, Environment.TickCount64 / 1000);
        if (dated.Second == second) return dated.Bytes;
        var text = string.Create(CultureInfo.InvariantCulture, $"\r\nDate: {DateTime.UtcNow:r}\r\nServer: Harper\r\nVary: Origin\r\nx-harper-prepared: 1\r\nserver-timing: db;dur=");
        return (_dated = new DatedHeaders(second, Encoding.ASCII.GetBytes(text))).Bytes;
    }

    private static void Prepend(ref Span<byte> room, scoped ReadOnlySpan<byte> text)
    {
        text.CopyTo(room[^text.Length..]);
        room = room[..^text.Length];
    }

    private static void Prepend(ref Span<byte> room, long number, int leastDigits = 1)
    {
        for (; number > 0 || leastDigits > 0; number /= 10, leastDigits--, room = room[..^1]) room[^1] = (byte)('0' + (number % 10));
    }

    private sealed record DatedHeaders(long Second, byte[] Bytes);
}
