using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>
/// Cuts a JSON file into batches of records while reading it. The file is a list of objects, or objects one after the other (JSON Lines). The bytes of each
/// record stay as they are.
/// </summary>
public sealed class JsonBatches(int maxRecords, int maxBytes)
{
    internal const int MaxRecordBytes = 64_000_000;

    private const int FirstBlock = 1 << 18;

    /// <summary>Whether a text begins like a JSON file with records.</summary>
    public static bool IsJson(string sample)
    {
        var text = sample.AsSpan().TrimStart('\uFEFF').TrimStart();
        if (text.IsEmpty || text[0] is not ('[' or '{')) return false;
        var next = text[1..].TrimStart();
        return next.IsEmpty ? text.Length == 1 : text[0] == '{' ? next[0] is '"' or '}' : next[0] is '{' or ']' || BeginsAList(text);
    }

    /// <summary>A header of CSV may begin with a bracket too, but is then no JSON.</summary>
    private static bool BeginsAList(ReadOnlySpan<char> text)
    {
        try
        {
            var json = new Utf8JsonReader(System.Text.Encoding.UTF8.GetBytes(text.ToString()), isFinalBlock: false, default);
            while (json.Read()) continue;
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>The first line, if it is a comment or the fence of a code block above the JSON; null: there is no such line.</summary>
    public static string? LineAbove(string sample)
    {
        var text = sample.AsSpan().TrimStart('\uFEFF').TrimStart();
        var end = text.IndexOfAny('\r', '\n');
        var isForeign = text.StartsWith("```", StringComparison.Ordinal) || text.StartsWith("//", StringComparison.Ordinal) || text.StartsWith("/*", StringComparison.Ordinal) || text.StartsWith("#", StringComparison.Ordinal);
        return isForeign && end > 0 && IsJson(text[end..].ToString()) ? text[..Math.Min(end, 60)].ToString() : null;
    }

    /// <exception cref="OperationError">400: the file contains something that is not JSON, or ends too early.</exception>
    public IEnumerable<RecordBatch> Read(Stream utf8)
    {
        using var batch = new RecordBatchBuilder(maxRecords, maxBytes);
        var pieces = new Pieces(utf8);
        while (pieces.MoveNext())
        {
            if (pieces.Record.Span[0] == (byte)'{')
            {
                batch.Json.WriteRawValue(pieces.Record.Span, skipInputValidation: true);
                batch.Written(pieces.Line);
            }
            else batch.Refuse(pieces.Line, "is not an object with names and values, as a record must be");
            if (batch.IsFull) yield return batch.Take();
        }
        if (!batch.IsEmpty) yield return batch.Take();
    }

    /// <summary>The values of the file, one at a time.</summary>
    private sealed class Pieces(Stream utf8)
    {
        private byte[] _block = new byte[FirstBlock];
        private int _at, _end;
        private bool _isList, _hasBegun, _hasEnded, _isLast;
        private int _line = 1;

        public int Line { get; private set; }

        /// <summary>Valid until the next call of <see cref="MoveNext"/>.</summary>
        public ReadOnlyMemory<byte> Record { get; private set; }

        public bool MoveNext()
        {
            while (true)
            {
                if (!SkipSpace())
                {
                    if (_isList && !_hasEnded) throw Problem("the file ends before its list does: it was cut");
                    return false;
                }
                var next = _block[_at];
                if (!_hasBegun && next == (byte)'[')
                {
                    (_hasBegun, _isList) = (true, true);
                    _at++;
                    continue;
                }
                _hasBegun = true;
                if (_hasEnded) throw Problem("something follows the end of the list");
                if (!_isList || next is not ((byte)',' or (byte)']')) return Take();
                _hasEnded = next == (byte)']';
                _at++;
            }
        }

        private bool Take()
        {
            while (true)
            {
                var json = new Utf8JsonReader(_block.AsSpan(_at, _end - _at), _isLast, new JsonReaderState(new JsonReaderOptions { MaxDepth = OperationFields.MaxDepth, AllowMultipleValues = true }));
                try
                {
                    if (json.Read() && json.TrySkip())
                    {
                        var length = (int)json.BytesConsumed;
                        (Record, Line) = (_block.AsMemory(_at, length), _line);
                        Pass(length);
                        return true;
                    }
                }
                catch (JsonException problem)
                {
                    _line += (int)(problem.LineNumber ?? 0);
                    throw Problem(problem.Message.Split(" LineNumber:")[0]);
                }
                if (_isLast) throw Problem("the file ends in the middle of a record: it was cut");
                Fill();
            }
        }

        private void Pass(int length)
        {
            _line += _block.AsSpan(_at, length).Count((byte)'\n');
            _at += length;
        }

        private bool SkipSpace()
        {
            while (true)
            {
                var rest = _block.AsSpan(_at, _end - _at);
                if (!_hasBegun && rest.StartsWith((ReadOnlySpan<byte>)[0xEF, 0xBB, 0xBF])) _at += 3;
                var space = _block.AsSpan(_at, _end - _at).IndexOfAnyExcept(" \t\r\n"u8);
                Pass(space < 0 ? _end - _at : space);
                if (space >= 0) return true;
                if (_isLast) return false;
                Fill();
            }
        }

        private void Fill()
        {
            var kept = _end - _at;
            if (kept > MaxRecordBytes) throw Problem($"a record is longer than {MaxRecordBytes / 1_000_000} MB");
            var block = kept * 2 > _block.Length ? new byte[_block.Length * 2] : _block;
            _block.AsSpan(_at, kept).CopyTo(block);
            (_block, _at) = (block, 0);
            var read = utf8.ReadAtLeast(_block.AsSpan(kept), _block.Length - kept, throwOnEndOfStream: false);
            _end = kept + read;
            _isLast = _end < _block.Length;
        }

        private OperationError Problem(string what) => OperationError.Bad($"The JSON is broken in line {_line}: {what}");
    }
}
