using System.IO.Compression;
using System.Text;
using System.Xml;
using Harper.Core.Operations;

namespace Harper.Host.BulkLoad.Excel;

/// <summary>Reads the XML of a part, and bounds what one cell or text may take, since a small archive can unpack to an element of any size.</summary>
internal sealed class PartReader : Stream
{
    private const long MaxItemBytes = 64 << 20;
    private const int MaxDepth = 256;

    // Some programs write control characters as references, which XML 1.0 forbids.
    private static readonly XmlReaderSettings Settings = new() { CloseInput = true, CheckCharacters = false, IgnoreComments = true };

    private readonly Stream _bytes;
    private readonly string _name;
    private readonly StringBuilder _text = new();
    private long _sinceItem;

    public PartReader(ZipArchiveEntry part)
    {
        (_bytes, _name) = (part.Open(), part.Name);
        Xml = XmlReader.Create(this, Settings);
    }

    /// <summary>Disposing it closes the part.</summary>
    public XmlReader Xml { get; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public static bool IsSet(XmlReader element, string attribute) => element.GetAttribute(attribute) is "1" or "true";

    /// <summary>Moves to the next element of any depth. False: the part has ended.</summary>
    public bool NextElement()
    {
        _sinceItem = 0;
        while (NextWithin(-1))
            if (Xml.NodeType == XmlNodeType.Element) return true;
        return false;
    }

    /// <summary>Moves to the next node within the element of that depth. False: that element has ended.</summary>
    public bool NextWithin(int depth) =>
        Xml.Depth > MaxDepth ? throw new InvalidDataException($"{_name} is nested too deeply") : Xml.Read() && Xml.Depth > depth;

    /// <summary>Reads the text of the current element up to its end.</summary>
    /// <param name="isRich">The text stands in elements <c>t</c>, also in runs with fonts of their own. Its phonetic reading is left out.</param>
    public string ReadText(bool isRich)
    {
        if (Xml.IsEmptyElement) return "";
        _text.Clear();
        var (depth, isPhonetic, isText) = (Xml.Depth, false, !isRich);
        while (NextWithin(depth))
        {
            if (Xml.NodeType is XmlNodeType.Element or XmlNodeType.EndElement)
            {
                var opens = Xml.NodeType == XmlNodeType.Element && !Xml.IsEmptyElement;
                if (Xml.LocalName == "rPh") isPhonetic = opens;
                else if (Xml.LocalName == "t") isText = opens;
            }
            else if (isText && !isPhonetic) _text.Append(Xml.Value);
        }
        return EscapedText.Read(_text.ToString());
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        var read = _bytes.Read(buffer, offset, count);
        if ((_sinceItem += read) <= MaxItemBytes) return read;
        throw OperationError.Bad($"One element in the part {_name} of the workbook has more than {MaxItemBytes >> 20} MiB: save the sheet as 'CSV UTF-8'");
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing) _bytes.Dispose();
        base.Dispose(disposing);
    }
}
