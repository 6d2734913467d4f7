using System.Text;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>Recognises files that cannot be loaded by their first bytes. The refusal names the kind of file and what to do instead.</summary>
public static class FileKinds
{
    /// <summary>How many of a file's first bytes are needed to recognise its kind.</summary>
    public const int HeadBytes = 4096;

    private const string SaveAsCsv = "open it in a spreadsheet program and save it as 'CSV UTF-8'";

    private static readonly (byte[] Start, string Name, string Remedy)[] Known =
    [
        ([0xD0, 0xCF, 0x11, 0xE0, 0xA1, 0xB1, 0x1A, 0xE1], "an old Excel workbook (.xls) or one with a password", SaveAsCsv),
        ([.. "%PDF-"u8], "a PDF document", "export its table as CSV"),
        ([.. "PAR1"u8], "a Parquet file", "export it as CSV or JSON"),
        ([.. "SQLite format 3"u8], "a SQLite database", "export its table as CSV"),
        ([.. "Obj\x01"u8], "an Avro file", "export it as CSV or JSON"),
        ([.. "ORC"u8], "an ORC file", "export it as CSV or JSON"),
        ([.. "ARROW1"u8], "an Arrow file", "export it as CSV or JSON"),
        ([.. "BZh"u8], "packed with bzip2", "unpack it, or pack it with gzip"),
        ([0xFD, .. "7zXZ"u8], "packed with xz", "unpack it, or pack it with gzip"),
        ([0x28, 0xB5, 0x2F, 0xFD], "packed with Zstandard", "unpack it, or pack it with gzip"),
        ([.. "7z"u8, 0xBC, 0xAF], "a 7-Zip archive", "unpack it first"),
        ([.. "Rar!"u8], "a RAR archive", "unpack it first"),
        ([0x89, .. "PNG"u8], "a picture (PNG)", "give the file with the table"),
        ([0xFF, 0xD8, 0xFF], "a picture (JPEG)", "give the file with the table"),
        ([.. "{\\rtf"u8], "a text document (RTF)", "export its table as CSV"),
    ];

    public static bool IsGzip(ReadOnlySpan<byte> head) => head.StartsWith((ReadOnlySpan<byte>)[0x1F, 0x8B, 0x08]);

    /// <exception cref="OperationError">400: the bytes are the beginning of a file that cannot be loaded.</exception>
    public static void RefuseOthers(ReadOnlySpan<byte> head)
    {
        foreach (var (start, name, remedy) in Known)
            if (head.StartsWith(start)) throw Refusal(name, remedy);
        if (head.StartsWith("PK\x03\x04"u8)) throw OfZip(head);
        if (head.Length > 262 && head[257..].StartsWith("ustar"u8)) throw Refusal("a tar archive", "unpack it first");
    }

    /// <summary>Refuses texts that are not tables: HTML and XML.</summary>
    public static void RefuseOthers(string sample)
    {
        var text = sample.AsSpan().TrimStart();
        if (text.Length < 2 || text[0] != '<' || !(char.IsAsciiLetter(text[1]) || text[1] is '!' or '?')) return;
        throw text.Contains("<html", StringComparison.OrdinalIgnoreCase) || text.Contains("<!doctype html", StringComparison.OrdinalIgnoreCase)
            ? Refusal("a web page (HTML)", "check whether its server asks for a log-in or has moved the file")
            : Refusal("XML", "export it as CSV or JSON");
    }

    private static OperationError OfZip(ReadOnlySpan<byte> head)
    {
        if (head.IndexOf("opendocument.spreadsheet"u8) >= 0) return Refusal("an OpenDocument spreadsheet (.ods)", SaveAsCsv);
        if (head.IndexOf("xl/workbook.bin"u8) >= 0 || head.IndexOf("workbook.bin.rels"u8) >= 0) return Refusal("a binary Excel workbook (.xlsb)", SaveAsCsv);
        if (head.IndexOf("word/"u8) >= 0) return Refusal("a Word document (.docx)", "export its table as CSV");
        return head.IndexOf("[Content_Types].xml"u8) >= 0 || head.IndexOf("xl/"u8) >= 0
            ? Refusal("an Excel workbook (.xlsx)", SaveAsCsv)
            : Refusal("a zip archive", "unpack it first, or pack the file with gzip");
    }

    private static OperationError Refusal(string name, string remedy) => OperationError.Bad($"The file is {name}, which cannot be loaded: {remedy}. CSV and JSON can be loaded, also packed with gzip");
}
