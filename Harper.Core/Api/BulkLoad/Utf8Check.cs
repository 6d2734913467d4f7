using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>Checks whether a file is UTF-8. If it is not, the check stops as soon as enough of the file was read to guess its encoding.</summary>
internal sealed class Utf8Check(Stream bytes)
{
    private const int BlockBytes = 1 << 20, SampleBytes = 1 << 17, ShownChars = 60;

    private readonly MemoryStream _sample = new();
    private int _line = 1;
    private int _firstLine;

    /// <summary>The first line that has letters beyond ASCII in UTF-8; null: there is none.</summary>
    private (int Number, byte[] Bytes)? _utf8Line;

    /// <exception cref="OperationError">400: the file is not UTF-8, and only the caller can tell its encoding.</exception>
    public (Encoding Encoding, string? Note) Find(ICsvReader libraries, string? declared)
    {
        LookThrough();
        if (_sample.Length == 0) return (TextEncodings.Find("utf-8")!, null);
        var isDeclared = declared is not null && TextEncodings.Find(declared) is { } named && named.CodePage != Encoding.UTF8.CodePage;
        return Guess(isDeclared ? new EncodingGuess(declared!, IsSure: true) : libraries.GuessEncoding(_sample.ToArray()));
    }

    /// <summary>Names a line whose letters the caller's encoding seems to garble; null: there is none.</summary>
    public string? NoteOnReading(Encoding told)
    {
        LookThrough();
        return _utf8Line is var (number, line)
            ? $"Line {number} seems to be UTF-8, '{Shown(Encoding.UTF8, line)}', and was read as {told.WebName}: '{Shown(told, line)}'"
            : null;
    }

    private void LookThrough()
    {
        var block = new byte[BlockBytes];
        var held = 0;
        while (_sample.Length < SampleBytes)
        {
            var read = bytes.ReadAtLeast(block.AsSpan(held), block.Length - held, throwOnEndOfStream: false);
            var all = block.AsSpan(0, held + read);
            var isLast = all.Length < block.Length;
            // Checks whole lines if there are any, since no character spans two lines.
            var whole = isLast ? all.Length : all.LastIndexOf((byte)'\n') + 1;
            if (whole == 0) whole = all.Length - Cut(all);
            Look(all[..whole]);
            if (isLast) break;
            all[whole..].CopyTo(block);
            held = all.Length - whole;
        }
    }

    private void Look(ReadOnlySpan<byte> lines)
    {
        if (_firstLine == 0 && (_utf8Line is null ? Ascii.IsValid(lines) : Utf8.IsValid(lines)))
        {
            _line += lines.Count((byte)'\n');
            return;
        }
        while (!lines.IsEmpty && _sample.Length < SampleBytes)
        {
            var end = lines.IndexOf((byte)'\n') + 1;
            var line = end == 0 ? lines : lines[..end];
            if (!Utf8.IsValid(line))
            {
                if (_firstLine == 0) _firstLine = _line;
                _sample.Write(line);
            }
            else if (_utf8Line is null && !Ascii.IsValid(line)) _utf8Line = (_line, line.ToArray());
            if (end > 0) _line++;
            lines = lines[line.Length..];
        }
    }

    /// <summary>How many bytes at the end belong to a character that the next block completes.</summary>
    private static int Cut(ReadOnlySpan<byte> bytes)
    {
        for (var back = 1; back <= 3 && back <= bytes.Length; back++)
            if (bytes[^back] >= 0xC0) return Rune.DecodeFromUtf8(bytes[^back..], out _, out _) == System.Buffers.OperationStatus.NeedMoreData ? back : 0;
        return 0;
    }

    private (Encoding Encoding, string? Note) Guess(EncodingGuess? guess)
    {
        var (line, place) = (FirstLine(), $"Line {_firstLine.ToString(CultureInfo.InvariantCulture)}");
        if (_utf8Line is not null)
            throw OperationError.Bad($"{place} has a byte that is not UTF-8, unlike the other lines: '{Shown(Encoding.UTF8, line)}'. Mend that line, or say with 'encoding' what the whole file is");
        if (guess is not { } found || TextEncodings.Find(found.Name) is not { } encoding)
            throw OperationError.Bad($"{place} is not UTF-8: '{Shown(Encoding.UTF8, line)}'. "
                + "Say with 'encoding' what the file is, for example 'windows-1252' or 'macintosh', or save it as 'CSV UTF-8'");
        return found.IsSure
            ? (encoding, $"The file is not UTF-8 and was read as {encoding.WebName}: line {_firstLine.ToString(CultureInfo.InvariantCulture)} is '{Shown(encoding, line)}'")
            : throw OperationError.Bad($"{place} is not UTF-8, and may be {encoding.WebName}: '{Shown(encoding, line)}'. If that is right, say 'encoding': '{encoding.WebName}'; else give the right one, or save the file as 'CSV UTF-8'");
    }

    private byte[] FirstLine()
    {
        var sample = _sample.GetBuffer().AsSpan(0, (int)_sample.Length);
        var end = sample.IndexOf((byte)'\n');
        return (end < 0 ? sample : sample[..end]).TrimEnd((byte)'\r').ToArray();
    }

    /// <summary>The part of the line around its first letter beyond ASCII.</summary>
    private static string Shown(Encoding encoding, byte[] line)
    {
        var odd = Math.Max(0, line.AsSpan().IndexOfAnyExceptInRange((byte)0, (byte)127));
        var start = Math.Max(0, odd - (ShownChars / 2));
        if (!encoding.IsSingleByte) start = 0;
        var lenient = (Encoding)encoding.Clone();
        lenient.DecoderFallback = new DecoderReplacementFallback("\uFFFD");
        var text = lenient.GetString(line, start, Math.Min(line.Length - start, ShownChars));
        return (start > 0 ? "..." : "") + text.Trim() + (start + ShownChars < line.Length ? "..." : "");
    }
}
