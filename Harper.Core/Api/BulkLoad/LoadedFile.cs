using System.Text;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>
/// A file to load, as text. A packed file is unpacked. The encoding follows from the byte order mark, the caller's option or the text itself. A file that is
/// not text is refused with the name of its kind, and where several encodings are possible, the caller must choose.
/// </summary>
public sealed class LoadedFile
{
    private const int BufferBytes = 1 << 16;

    private readonly Func<Stream> _open;

    private LoadedFile(Func<Stream> open, bool isPacked, Encoding encoding, string? note) => (_open, IsPacked, Encoding, Note) = (open, isPacked, encoding, note);

    public bool IsPacked { get; }

    public Encoding Encoding { get; }

    /// <summary>What the caller should know about the encoding; null: nothing.</summary>
    public string? Note { get; }

    /// <param name="open">Opens the file at its beginning. It is called several times.</param>
    /// <param name="declared">The encoding that the file's server named. Servers often name the same one for all files, so it counts only if the file is not
    /// UTF-8.</param>
    /// <exception cref="OperationError">400: another kind of file, or an encoding that only the caller can tell.</exception>
    public static LoadedFile Recognise(Func<Stream> open, LoadOptions options, ICsvReader libraries, string? declared = null)
    {
        var head = Head(open());
        var isPacked = FileKinds.IsGzip(head);
        if (isPacked) head = Head(new UnpackedStream(open()));
        FileKinds.RefuseOthers(head);
        if (Marked(head) is { } marked) return new LoadedFile(open, isPacked, marked, null);
        using var all = isPacked ? new UnpackedStream(open()) : open();
        if (options.Encoding is { } named && TextEncodings.Find(named) is { } told)
            return new LoadedFile(open, isPacked, told, told.IsSingleByte ? new Utf8Check(all).NoteOnReading(told) : null);
        var (encoding, note) = new Utf8Check(all).Find(libraries, declared);
        return new LoadedFile(open, isPacked, encoding, note);
    }

    /// <summary>Opens the text at its beginning. The reader throws if it meets bytes that are invalid in the encoding.</summary>
    public TextReader OpenText() => new StreamReader(OpenBytes(), Encoding, detectEncodingFromByteOrderMarks: false, BufferBytes);

    /// <summary>The text as UTF-8.</summary>
    public Stream OpenUtf8() => Encoding.CodePage == Encoding.UTF8.CodePage ? OpenBytes() : Encoding.CreateTranscodingStream(OpenBytes(), Encoding, Encoding.UTF8);

    private Stream OpenBytes() => IsPacked ? new UnpackedStream(_open()) : _open();

    private static byte[] Head(Stream bytes)
    {
        using (bytes)
        {
            var head = new byte[FileKinds.HeadBytes];
            return head[..bytes.ReadAtLeast(head, head.Length, throwOnEndOfStream: false)];
        }
    }

    /// <summary>The encoding by the byte order mark, or UTF-16 if about every other byte is zero; null: neither is the case.</summary>
    private static Encoding? Marked(ReadOnlySpan<byte> head)
    {
        if (head.StartsWith((ReadOnlySpan<byte>)[0xEF, 0xBB, 0xBF])) return TextEncodings.Find("utf-8");
        if (head.StartsWith((ReadOnlySpan<byte>)[0xFF, 0xFE, 0, 0])) return TextEncodings.Find("utf-32");
        if (head.StartsWith((ReadOnlySpan<byte>)[0xFF, 0xFE])) return TextEncodings.Find("utf-16");
        if (head.StartsWith((ReadOnlySpan<byte>)[0xFE, 0xFF])) return TextEncodings.Find("utf-16BE");
        var (even, odd, pairs) = (0, 0, head.Length / 2);
        for (var i = 0; i < pairs * 2; i += 2)
        {
            if (head[i] == 0) even++;
            if (head[i + 1] == 0) odd++;
        }
        if (pairs < 2 || Math.Min(even, odd) * 10 > pairs || Math.Max(even, odd) * 2 < pairs) return null;
        return TextEncodings.Find(odd > even ? "utf-16" : "utf-16BE");
    }
}
