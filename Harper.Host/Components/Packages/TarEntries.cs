using System.Buffers.Binary;
using System.Formats.Tar;
using System.Globalization;
using System.Text;

namespace Harper.Host.Components.Packages;

/// <param name="Length">The size of the file, with the holes of a sparse one.</param>
internal sealed record ArchiveEntry(TarEntryType Type, string Name, string LinkName, UnixFileMode Mode, long Length);

/// <summary>
/// Reads a tar archive in the forms of POSIX, GNU and macOS. <see cref="TarReader"/> refuses the binary attributes that macOS writes, and reads no sparse
/// files. Whatever is cut or damaged throws <see cref="InvalidDataException"/> or <see cref="EndOfStreamException"/>.
/// </summary>
/// <param name="maxBytes">How much of the stream is read at most, headers and padding included.</param>
internal sealed class TarEntries(Stream archive, long maxBytes)
{
    private const int Block = 512, MaxHeaderBytes = 16 << 20;

    private readonly byte[] _header = new byte[Block];
    private readonly byte[] _buffer = new byte[128 * Block];

    /// <summary>Where the stored bytes of the current entry belong in its file: offsets and lengths in turn.</summary>
    private readonly List<long> _pieces = [];
    private long _read, _unread;

    /// <summary>Null: the archive has ended, and the stream was read to its end.</summary>
    public ArchiveEntry? Next()
    {
        var attributes = new Dictionary<string, string>(StringComparer.Ordinal);
        _pieces.Clear();
        while (true)
        {
            Copy(_unread + (-(_read + _unread) & (Block - 1)), Stream.Null);
            Read(_header);
            if (!_header.AsSpan().ContainsAnyExcept((byte)0)) return End();
            if (!IsHeader(_header)) throw new InvalidDataException($"the header at byte {_read - Block} has a wrong checksum");
            var type = (TarEntryType)_header[156];
            _unread = NumberOf(_header.AsSpan(124, 12));
            if (type == TarEntryType.ExtendedAttributes) ReadAttributes(attributes);
            else if (type == TarEntryType.LongPath) attributes["path"] = TextOf(ReadExtension());
            else if (type == TarEntryType.LongLink) attributes["linkpath"] = TextOf(ReadExtension());
            else if (type != TarEntryType.GlobalExtendedAttributes) return EntryOf(type, attributes);
        }
    }

    /// <summary>Writes the content of the entry that <see cref="Next"/> gave last.</summary>
    public void CopyTo(FileStream file, long length)
    {
        for (var at = 0; at < _pieces.Count; at += 2)
        {
            if (_pieces[at] < file.Position || _pieces[at + 1] > Math.Min(_unread, length - _pieces[at])) throw WrongMap();
            file.Position = _pieces[at];
            Copy(_pieces[at + 1], file);
        }
        if (_unread > 0) throw WrongMap();
        file.SetLength(length);
    }

    private static InvalidDataException WrongMap() => new("the map of a sparse file does not fit its content");

    private static bool IsHeader(ReadOnlySpan<byte> block)
    {
        // The field of the checksum counts as blanks, and old programs add the bytes with their signs.
        long unsigned = 0, signed = 0;
        for (var at = 0; at < Block; at++)
        {
            var value = at is >= 148 and < 156 ? (byte)' ' : block[at];
            (unsigned, signed) = (unsigned + value, signed + (sbyte)value);
        }
        return OctalOf(block.Slice(148, 8)) is { } sum && (sum == unsigned || sum == signed);
    }

    private static long? OctalOf(ReadOnlySpan<byte> field)
    {
        var digits = field.Trim(" \0"u8);
        long number = 0;
        foreach (var digit in digits) number = (number * 8) + digit - '0';
        return digits.ContainsAnyExceptInRange((byte)'0', (byte)'7') ? null : number;
    }

    /// <summary>GNU tar writes a number that has too many digits in binary, behind a set bit.</summary>
    private static long NumberOf(ReadOnlySpan<byte> field) =>
        (field is [0x80, 0, 0, 0, 0, _, _, _, _, _, _, _] ? BinaryPrimitives.ReadInt64BigEndian(field[4..]) : OctalOf(field))
        ?? throw new InvalidDataException("a header holds a number that cannot be read");

    private static long DecimalOf(string text) => text.Length < 19 && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        ? number
        : throw new InvalidDataException("an extended header holds a number that cannot be read");

    private static string TextOf(ReadOnlySpan<byte> field) => Encoding.UTF8.GetString(field.IndexOf((byte)0) is var end and >= 0 ? field[..end] : field);

    private ArchiveEntry EntryOf(TarEntryType type, Dictionary<string, string> attributes)
    {
        var header = _header.AsSpan();
        var prefix = header[257..].StartsWith("ustar\0"u8) ? TextOf(header.Slice(345, 155)) : "";
        var name = Attribute("GNU.sparse.name") ?? Attribute("path") ?? (prefix.Length == 0 ? "" : prefix + "/") + TextOf(header[..100]);
        var entry = new ArchiveEntry(type, name, Attribute("linkpath") ?? TextOf(header.Slice(157, 100)), (UnixFileMode)NumberOf(header.Slice(100, 8)), 0);
        if (Attribute("size") is { } size) _unread = DecimalOf(size);
        if (type is TarEntryType.Directory or TarEntryType.HardLink or TarEntryType.SymbolicLink) _unread = 0;
        if (type == TarEntryType.SparseFile) return entry with { Type = TarEntryType.RegularFile, Length = ReadMapOfGnu() };
        if (type is not (TarEntryType.RegularFile or TarEntryType.V7RegularFile or TarEntryType.ContiguousFile)) return entry;
        if (name.EndsWith('/') && _unread == 0) return entry with { Type = TarEntryType.Directory };

        var whole = Attribute("GNU.sparse.realsize") ?? Attribute("GNU.sparse.size");
        if (whole is null) _pieces.AddRange([0, _unread]);
        else if (Attribute("GNU.sparse.major") == "1") ReadMapInContent();
        else if (Attribute("GNU.sparse.map") is { } map) _pieces.AddRange(map.Split(',').Select(DecimalOf));
        if (_pieces.Count % 2 != 0) throw WrongMap();
        return entry with { Type = TarEntryType.RegularFile, Length = whole is null ? _unread : DecimalOf(whole) };

        string? Attribute(string key) => attributes.GetValueOrDefault(key) is { Length: > 0 } value ? value : null;
    }

    /// <summary>Each record begins with its length, so its value may hold any bytes.</summary>
    private void ReadAttributes(Dictionary<string, string> attributes)
    {
        for (var rest = ReadExtension().AsSpan().TrimEnd((byte)0); !rest.IsEmpty;)
        {
            var (blank, equals) = (rest.IndexOf((byte)' '), rest.IndexOf((byte)'='));
            var length = blank < 0 ? 0 : DecimalOf(TextOf(rest[..blank]));
            if (equals <= blank || length <= equals + 1 || length > rest.Length || rest[(int)length - 1] != '\n')
                throw new InvalidDataException("an extended header holds a record that cannot be read");
            var key = TextOf(rest[(blank + 1)..equals]);
            var value = rest[(equals + 1)..((int)length - 1)];
            if (key is "GNU.sparse.offset" or "GNU.sparse.numbytes") AddPiece(DecimalOf(TextOf(value)));
            else if (key is "path" or "linkpath" or "size"
                or "GNU.sparse.name" or "GNU.sparse.size" or "GNU.sparse.realsize" or "GNU.sparse.major" or "GNU.sparse.map")
                attributes[key] = Encoding.UTF8.GetString(value);
            rest = rest[(int)length..];
        }
    }

    /// <summary>The map begins in the header and goes on in blocks of its own. Returns the size of the file.</summary>
    private long ReadMapOfGnu()
    {
        var length = NumberOf(_header.AsSpan(483, 12));
        for (var (at, end) = (386, 482); ; (at, end) = (0, 504))
        {
            for (; at < end && _header[at] != 0; at += 12) AddPiece(NumberOf(_header.AsSpan(at, 12)));
            if (_header[end] == 0) return _pieces.Count % 2 == 0 ? length : throw WrongMap();
            Read(_header);
        }
    }

    /// <summary>The content begins with lines of numbers, of which the first counts the pieces, and is filled up to a whole block.</summary>
    private void ReadMapInContent()
    {
        var (line, numbers) = ("", (long?)null);
        while (_pieces.Count != numbers)
        {
            if ((_unread -= Block) < 0 || line.Length > Block) throw WrongMap();
            Read(_header);
            var lines = (line + Encoding.ASCII.GetString(_header)).Split('\n');
            foreach (var number in lines[..^1].TakeWhile(_ => _pieces.Count != numbers).Select(DecimalOf))
            {
                if (numbers is null) numbers = number * 2;
                else AddPiece(number);
            }
            line = lines[^1];
        }
    }

    private void AddPiece(long number) => _pieces.Add(_pieces.Count < MaxHeaderBytes / sizeof(long) ? number : throw WrongMap());

    private byte[] ReadExtension()
    {
        if (_unread > MaxHeaderBytes) throw new InvalidDataException($"an extended header has more than {MaxHeaderBytes >> 20} MiB");
        var bytes = new byte[_unread];
        Read(bytes);
        _unread = 0;
        return bytes;
    }

    /// <summary>
    /// The end mark is two empty blocks. Data after the first, or a header after both, shows a header that was blanked.
    /// The checksum of a packed archive comes last too.
    /// </summary>
    private ArchiveEntry? End()
    {
        for (var isMark = true; archive.ReadAtLeast(_header, Block, throwOnEndOfStream: false) == Block; isMark = false)
        {
            if ((_read += Block) > maxBytes) throw FileTree.TooLarge;
            if (_header.AsSpan().ContainsAnyExcept((byte)0) && (isMark || IsHeader(_header))) throw new InvalidDataException("files follow its end mark");
        }
        return null;
    }

    private void Copy(long count, Stream to)
    {
        _unread = Math.Max(0, _unread - count);
        for (; count > 0; count -= _buffer.Length)
        {
            var piece = _buffer.AsSpan(0, (int)Math.Min(count, _buffer.Length));
            Read(piece);
            to.Write(piece);
        }
    }

    private void Read(Span<byte> bytes)
    {
        if ((_read += bytes.Length) > maxBytes) throw FileTree.TooLarge;
        if (archive.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false) < bytes.Length) throw new EndOfStreamException("it is cut before its end mark");
    }
}
