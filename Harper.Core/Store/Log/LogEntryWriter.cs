using Harper.Core.Storage;
using Harper.Core.Storage.Layout;

namespace Harper.Core.TransactionLog;

/// <summary>
/// Takes an entry of the log while it is being encoded, and puts it into the batch part by part (<see cref="LogEntries"/>). So a long transaction is not in
/// memory a second time as its entry. The first part begins with the length of the whole entry, so it is put last.
/// </summary>
internal sealed class LogEntryWriter
{
    private readonly ByteBuilder _key = new(16);
    private readonly ByteBuilder _open = new(1024);
    private IStoreBatch? _batch;
    private double _position;
    private byte[]? _first;
    private int _parts;
    private long _length;

    /// <summary>The buffer for short values. The encoder calls <see cref="Passed"/> after every few of them, so that full parts leave the buffer.</summary>
    public ByteBuilder Open => _open;

    public LogEntryWriter Begin(IStoreBatch batch, double position)
    {
        (_batch, _position, _first, _parts, _length) = (batch, position, null, 0, 0);
        LogEntries.Begin(_open);
        return this;
    }

    /// <summary>Writes a value of any length.</summary>
    public void Bytes(ReadOnlySpan<byte> value)
    {
        while (value.Length > LogEntries.MaxPartBytes)
        {
            _open.Bytes(value[..LogEntries.MaxPartBytes]);
            value = value[LogEntries.MaxPartBytes..];
            Passed();
        }

        _open.Bytes(value);
        Passed();
    }

    /// <summary>Moves the parts that are full into the batch.</summary>
    public void Passed()
    {
        while (_open.Length - Header >= LogEntries.MaxPartBytes) PutPart(LogEntries.MaxPartBytes);
    }

    /// <summary>Finishes the entry and returns its length.</summary>
    public int End()
    {
        if (_first is null) return LogEntries.Put(_batch!, _position, _open, _key);
        if (_open.Length > 0) PutPart(_open.Length);
        var length = checked((int)_length);
        LogEntries.PutFirst(_batch!, _position, _first, length, _key);
        _first = null;
        return length;
    }

    /// <summary>The length of the entry stands before the first part only.</summary>
    private int Header => _first is null ? LogEntries.HeaderBytes : 0;

    private void PutPart(int length)
    {
        var end = Header + length;
        if (_first is null) _first = _open.Written[..end].ToArray();
        else LogEntries.PutPart(_batch!, _position, _parts, _open.Written[..end], _key);
        _parts++;
        _length += length;
        _open.RemoveFirst(end);
    }
}
