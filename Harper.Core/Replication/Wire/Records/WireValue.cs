using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Unicode;
using Harper.Core.Json;
using Harper.Core.Values;

namespace Harper.Core.Wire.Records;

/// <summary>
/// Turns the values of one record into the stored form. A peer names the attributes of a nested object by a number or writes them out. Here each top-level
/// value carries all names that it needs, with ids counted from the start, so that it can be cut out and kept alone. Texts become valid UTF-8, sets become
/// arrays and maps become objects.
/// </summary>
internal ref struct WireValue(RecordStructures structures, RecordBuffer output, int inputBytes)
{
    private const int MaxIds = Token.LastRecord - Token.FirstInlineRecord;

    // Every object gets its names written out, so without a limit a small message could become very large.
    private readonly long _limit = 1024 * 1024 + 64L * inputBytes;
    private readonly RecordStructures _structures = structures;
    private readonly RecordBuffer _output = output;
    private ByteTable _outputIds;
    private IntTable _inline;

    /// <summary>Bit n is set when the peer defined id n with a second byte; every reference to that id then has the byte too.</summary>
    private ulong _paired;

    /// <summary>
    /// Names defined under an id with a second byte above 0. Key: both bytes. Value: where the names stand in the input, the id under which they were last
    /// written, and the attribute in which that was.
    /// </summary>
    private Dictionary<int, (int Names, byte OutputId, int Attribute)>? _far;
    private int _idCount;
    private int _attribute;

    public bool ContainsBlob { get; private set; }

    public List<string>? BlobFiles { get; private set; }

    /// <summary>Transcodes the next value of the reader as the value of an attribute.</summary>
    public void Attribute(ref ValueReader input)
    {
        _outputIds = default;
        _idCount = 0;
        _attribute++;
        Value(ref input, 0);
    }

    /// <summary>
    /// Reads the head of an object that brings its own names, and remembers the names under the object's id. Ids of 4.7 have one byte. v5 adds a second byte
    /// once a table has more shapes than its dictionary holds; later objects of the same record refer to both bytes.
    /// </summary>
    /// <returns>The key under which <see cref="Object"/> finds the names.</returns>
    public int Define(ref ValueReader input)
    {
        var isPaired = input.Take() == Token.FixExtension2;
        if (input.Take() != Token.TypeRecord) throw new ValueFormatException("A record begins with an extension.");
        var id = input.Take();
        if (id is < Token.FirstRecord or > Token.LastRecord) throw new ValueFormatException($"An object has the id 0x{id:x2}.");
        var key = id & 0x3F;
        var second = isPaired ? input.Take() : 0;
        if (second > 0)
        {
            key |= second << 8;
            (_far ??= [])[key] = (input.Position, 0, 0);
        }
        else
        {
            _paired = isPaired ? _paired | (1UL << key) : _paired & ~(1UL << key);
            _inline[key] = input.Position;
            _outputIds[key] = 0;
        }

        DistinctNames.Read(ref input);
        return key;
    }

    private void Value(ref ValueReader input, int depth)
    {
        if (depth > ValueReader.MaxDepth) throw ValueFormatException.TooDeep();
        if (_output.Length > _limit) throw new ValueFormatException("A record is much larger than the bytes it came in.");
        var token = input.Peek();
        if (token is >= Token.FirstRecord and <= Token.LastRecord)
        {
            ObjectOrInteger(ref input, token, depth);
            return;
        }

        var writer = new ValueWriter(_output);
        switch (input.Kind)
        {
            case ValueKind.Number:
                writer.Number(input.ReadNumber());
                break;
            case ValueKind.Text:
                Text(input.ReadText());
                break;
            case ValueKind.Null or ValueKind.Boolean or ValueKind.Undefined:
                writer.Raw(input.ReadRaw());
                break;
            case ValueKind.BigInteger:
                writer.BigInteger(input.ReadBigInteger());
                break;
            case ValueKind.Date:
                writer.Date(input.ReadDate());
                break;
            case ValueKind.Binary:
                writer.Binary(input.ReadBinary());
                break;
            case ValueKind.Array:
                Array(ref input, depth);
                break;
            case ValueKind.Map:
                Map(ref input, depth);
                break;
            case ValueKind.Record:
                Object(ref input, Define(ref input), depth);
                break;
            default:
                Extension(ref input, depth);
                break;
        }
    }

    public void Text(ReadOnlySpan<byte> text)
    {
        var writer = new ValueWriter(_output);
        if (Utf8.IsValid(text)) writer.Text(text);
        else writer.Text(Encoding.UTF8.GetString(text).AsSpan());
    }

    private void Array(ref ValueReader input, int depth)
    {
        var count = input.ReadArray();
        new ValueWriter(_output).BeginArray(count);
        for (; count > 0; count--) Value(ref input, depth + 1);
    }

    private void ObjectOrInteger(ref ValueReader input, byte token, int depth)
    {
        input.Take();
        var key = token & 0x3F;
        if (_inline[key] != 0) Object(ref input, (_paired & (1UL << key)) == 0 ? key : key | (input.Take() << 8), depth);
        else if (key < _structures.Shared.Length) Object(ref input, key, depth);
        else new ValueWriter(_output).Number((long)token);
    }

    /// <param name="key">The id in the lowest six bits, its second byte above them.</param>
    private void Object(ref ValueReader input, int key, int depth)
    {
        var (given, known) = ShapeOf(key);
        var writer = new ValueWriter(_output);
        var names = given != 0 ? input.At(given) : new ValueReader(_structures.Shared[key].EncodedNames);
        var count = names.ReadArray();
        if (count > input.Remaining) throw ValueFormatException.Truncated();
        if (known != 0)
        {
            writer.Raw([known]);
        }
        else
        {
            var id = _idCount < MaxIds ? (byte)(Token.FirstInlineRecord + _idCount++) : ValueWriter.UnsharedId;
            if (id != ValueWriter.UnsharedId) Remember(key, id);
            writer.Raw([Token.FixExtension1, Token.TypeRecord, id]);
            if (given == 0) writer.Raw(_structures.Shared[key].EncodedNames);
            else Names(names, count);
        }

        for (; count > 0; count--) Value(ref input, depth + 1);
    }

    /// <summary>
    /// Returns where the names of an id stand in the input (0: in the connection's dictionary), and the id under which this attribute has written them already
    /// (0: not yet).
    /// </summary>
    private readonly (int Names, byte OutputId) ShapeOf(int key)
    {
        if (key < 64) return (_inline[key], _outputIds[key]);
        return _far is not null && _far.TryGetValue(key, out var shape)
            ? (shape.Names, shape.Attribute == _attribute ? shape.OutputId : (byte)0) : throw new ValueFormatException($"An object refers to the id 0x{(key & 0x3F) | Token.FirstRecord:x2} {key >> 8}, which has no names.");
    }

    private void Remember(int key, byte outputId)
    {
        if (key < 64) _outputIds[key] = outputId;
        else _far![key] = (_far[key].Names, outputId, _attribute);
    }

    private void Names(ValueReader names, int count)
    {
        var writer = new ValueWriter(_output);
        writer.BeginArray(count);
        for (var i = 0; i < count; i++) writer.Text(names.ReadText());
    }

    // A map has its names between its values, and an object has them in front. So the header is inserted once all values are written.
    private void Map(ref ValueReader input, int depth)
    {
        var start = _output.Length;
        var count = input.ReadMap();
        var names = new RecordBuffer(64);
        for (var left = count; left > 0; left--)
        {
            var name = input.Kind switch
            {
                ValueKind.Text => input.ReadText(),
                ValueKind.Number => NumberName(input.ReadNumber()),
                _ => throw new ValueFormatException("A map has a key that is no text."),
            };
            new ValueWriter(names).Text(name);
            Value(ref input, depth + 1);
        }

        DistinctNames.Check(names.Written, count);
        var header = _output.Insert(start, 3 + ArrayHeader.Size(count) + names.Length);
        header[0] = Token.FixExtension1;
        header[1] = Token.TypeRecord;
        header[2] = ValueWriter.UnsharedId;
        ArrayHeader.Write(header[3..], count);
        names.Written.CopyTo(header[(3 + ArrayHeader.Size(count))..]);
    }

    private void Extension(ref ValueReader input, int depth)
    {
        var isBlob = input.Kind == ValueKind.Blob;
        ContainsBlob |= isBlob;
        if (!isBlob && input.Peek() == Token.FixExtension1)
        {
            // A one-byte extension only names a type; the value itself follows.
            var type = input.Peek(1);
            if (type != Token.TypeSet) throw new ValueFormatException($"Extension 0x{type:x2} is not understood in a record.");
            input.Take(3);
            Value(ref input, depth + 1);
            return;
        }

        if (!isBlob && input.Peek() == Token.FixExtension2 && input.Peek(1) == Token.TypeRecord)
        {
            Object(ref input, Define(ref input), depth);
            return;
        }

        var start = input.Position;
        var content = input.TakeExtension(out var kind);
        if (isBlob && BlobReference.FileOf(content) is { } file) (BlobFiles ??= []).Add(file);
        if (kind == Token.TypeRecord) throw new ValueFormatException("An object has an id of more than two bytes.");
        new ValueWriter(_output).Raw(input.Bytes[start..input.Position]);
    }

    private static ReadOnlySpan<byte> NumberName(double number)
    {
        if (!double.IsFinite(number)) throw new ValueFormatException("A map has a key that is no text.");
        var text = new byte[JsonNumber.MaxChars];
        return text.AsSpan(0, JsonNumber.Write(text, number));
    }

    [InlineArray(64)]
    private struct IntTable
    {
        private int _first;
    }

    [InlineArray(64)]
    private struct ByteTable
    {
        private byte _first;
    }
}
