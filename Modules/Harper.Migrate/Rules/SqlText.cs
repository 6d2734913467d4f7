using System.Buffers;
using System.Text;

namespace Harper.Migrate;

internal static class SqlText
{
    private const int BlockLength = 16 << 10;

    public static string Identifier(string name) => '"' + name.Replace("\"", "\"\"") + '"';

    public static string Literal(string value) => "'" + value.Replace("'", "''") + "'";

    public static string List(IEnumerable<Column> columns) => string.Join(", ", columns.Select(column => column.Sql));

    /// <summary>A row in the text format of COPY, without the line break.</summary>
    public static string CopyLine(string?[] row) => string.Join('\t', Array.ConvertAll(row, value => value is null ? @"\N" : Escaped(value)));

    /// <summary>Rows in the text format of COPY. A large value is never copied whole. Each block is valid until the next is read.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> CopyBlocks(IEnumerable<string?[]> rows)
    {
        var (block, encoder) = (new ArrayBufferWriter<byte>(), Encoding.UTF8.GetEncoder());
        foreach (var piece in rows.SelectMany(PiecesOf))
        {
            // The encoder keeps half of a surrogate pair for the next piece.
            block.Advance(encoder.GetBytes(piece, block.GetSpan(Encoding.UTF8.GetMaxByteCount(piece.Length)), flush: false));
            if (block.WrittenCount < BlockLength) continue;
            yield return block.WrittenMemory;
            block.ResetWrittenCount();
        }

        yield return block.WrittenMemory;
    }

    private static IEnumerable<string> PiecesOf(string?[] row)
    {
        for (var index = 0; index < row.Length; index++)
        {
            if (row[index] is null) yield return @"\N";
            var value = row[index] ?? "";
            for (var start = 0; start < value.Length; start += BlockLength) yield return Escaped(value[start..Math.Min(start + BlockLength, value.Length)]);
            yield return index < row.Length - 1 ? "\t" : "\n";
        }
    }

    private static string Escaped(string text) =>
        text.AsSpan().ContainsAny("\\\t\n\r") ? text.Replace("\\", @"\\").Replace("\t", @"\t").Replace("\n", @"\n").Replace("\r", @"\r") : text;
}
