using System.Buffers.Binary;
using System.Text;

namespace Harper.Host.BulkLoad.Excel;

/// <summary>The texts that cells name by their numbers. The first stay in memory, and the others wait in a file.</summary>
internal sealed class SharedTexts : IDisposable
{
    private const long HeldBytes = 8 << 20, BytesOfString = 32;

    /// <summary>The place of only one in so many texts of the file is remembered, so that the memory hardly grows with the file.</summary>
    private const int Stride = 16;

    private const int MaxTexts = 100_000_000;

    private readonly List<string> _held = [];
    private readonly List<long> _places = [];
    private BinaryReader? _file;
    private int _count, _next = -1;

    /// <summary>The size of the file.</summary>
    public long Spooled { get; private set; }

    public string this[int number]
    {
        get
        {
            if ((uint)number >= _count) throw new InvalidDataException($"a cell names the shared text {number}, and there are {_count}");
            if (number < _held.Count) return _held[number];
            number -= _held.Count;
            if (_next < 0 || number < _next || number >= _next + Stride)
                (_file!.BaseStream.Position, _next) = (_places[number / Stride], number / Stride * Stride);
            for (; _next < number; _next++) _file!.BaseStream.Seek(_file.ReadInt32(), SeekOrigin.Current);
            _next++;
            return Encoding.UTF8.GetString(_file!.ReadBytes(_file.ReadInt32()));
        }
    }

    /// <param name="written">Is told the size of the file as it grows.</param>
    public static SharedTexts Read(WorkbookParts book, Func<Stream> createScratch, Action<long> written, CancellationToken cancellation)
    {
        var texts = new SharedTexts();
        if (book.Texts is null) return texts;
        try
        {
            using var part = new PartReader(book.Texts);
            var size = 0L;
            while (part.NextElement())
            {
                cancellation.ThrowIfCancellationRequested();
                if (part.Xml.LocalName != "si") continue;
                if (++texts._count > MaxTexts) throw new InvalidDataException($"it has more than {MaxTexts} texts");
                var text = part.ReadText(isRich: true);
                if ((size += BytesOfString + (2L * text.Length)) <= HeldBytes) texts._held.Add(text);
                else written(texts.Spool(text, createScratch));
            }
            return texts;
        }
        catch
        {
            texts.Dispose();
            throw;
        }
    }

    public void Dispose() => _file?.Dispose();

    private long Spool(string text, Func<Stream> createScratch)
    {
        _file ??= new BinaryReader(createScratch());
        if ((_count - _held.Count - 1) % Stride == 0) _places.Add(Spooled);
        var bytes = Encoding.UTF8.GetBytes(text);
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, bytes.Length);
        _file.BaseStream.Write(length);
        _file.BaseStream.Write(bytes);
        return Spooled += length.Length + bytes.Length;
    }
}
