using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Core.BulkLoad;

/// <summary>Moves through a JSON file of any size. Only the value that is taken has to fit into memory.</summary>
internal sealed class JsonCursor(Stream utf8)
{
    private const int FirstBlock = 1 << 18;

    private byte[] _block = new byte[FirstBlock];
    private int _at, _end;
    private bool _hasBegun, _isLast;
    private int _line = 1;

    /// <summary>The line in which <see cref="Value"/> begins.</summary>
    public int Line { get; private set; }

    /// <summary>Valid until the cursor moves.</summary>
    public ReadOnlyMemory<byte> Value { get; private set; }

    /// <summary>The next character that is not white space; null at the end of the file.</summary>
    public char? Peek() => SkipSpace() ? (char)_block[_at] : null;

    /// <summary>Takes each element of the list at the cursor.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Elements()
    {
        Expect('[');
        while (!TryPass(']'))
        {
            if (Peek() is null) throw Problem("the file ends before its list does: it was cut");
            if (TryPass(',')) continue;
            Take();
            yield return Value;
        }
    }

    /// <summary>Stops before the value of each member of the object at the cursor. The caller must read or skip that value.</summary>
    public IEnumerable<string> Members()
    {
        Expect('{');
        if (TryPass('}')) yield break;
        do
        {
            if (Peek() != '"') throw Unexpected('"');
            Take();
            var name = TextOfValue();
            Expect(':');
            SkipSpace();
            yield return name;
        }
        while (TryPass(','));
        Expect('}');
    }

    public void Skip()
    {
        if (Peek() == '[') _ = Elements().Count();
        else Take();
    }

    /// <summary>Reads the next value into <see cref="Value"/>.</summary>
    public void Take()
    {
        var options = new JsonReaderOptions { MaxDepth = OperationFields.MaxDepth, AllowMultipleValues = true };
        while (true)
        {
            var json = new Utf8JsonReader(_block.AsSpan(_at, _end - _at), _isLast, new JsonReaderState(options));
            try
            {
                if (json.Read() && json.TrySkip())
                {
                    var length = (int)json.BytesConsumed;
                    (Value, Line) = (_block.AsMemory(_at, length), _line);
                    Pass(length);
                    return;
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
            _hasBegun |= space >= 0;
            if (space >= 0) return true;
            if (_isLast) return false;
            Fill();
        }
    }

    private void Fill()
    {
        var kept = _end - _at;
        if (kept > JsonBatches.MaxRecordBytes) throw Problem($"a record is longer than {JsonBatches.MaxRecordBytes / 1_000_000} MB");
        var block = kept * 2 > _block.Length ? new byte[_block.Length * 2] : _block;
        _block.AsSpan(_at, kept).CopyTo(block);
        (_block, _at) = (block, 0);
        var read = utf8.ReadAtLeast(_block.AsSpan(kept), _block.Length - kept, throwOnEndOfStream: false);
        _end = kept + read;
        _isLast = _end < _block.Length;
    }

    public OperationError Problem(string what) => OperationError.Bad($"The JSON is broken in line {_line}: {what}");

    private string TextOfValue()
    {
        try
        {
            return JsonElement.Parse(Value.Span).GetString()!;
        }
        catch (InvalidOperationException)
        {
            throw Problem("a name is no valid text");
        }
    }

    private bool TryPass(char sign)
    {
        if (Peek() != sign) return false;
        _at++;
        return true;
    }

    private void Expect(char sign)
    {
        if (!TryPass(sign)) throw Unexpected(sign);
    }

    private OperationError Unexpected(char expected) =>
        Problem(Peek() is null ? "the file ends in the middle of a record: it was cut" : $"'{expected}' is expected");
}
