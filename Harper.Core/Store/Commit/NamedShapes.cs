using System.Text;
using Harper.Core.Identity;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>
/// Reads the shapes of a run of records that each spell their names out. Equal ones become one instance, since all that follows keeps what it has found out
/// for each instance.
/// </summary>
internal sealed class NamedShapes(ShapeCache? known)
{
    private byte[] _spelled = [];
    private string _table = "";
    private bool _repeats;
    private Shape? _last;

    /// <param name="mayRepeat">The reader knows that a missing name repeats the table and the shape of the record before.</param>
    public ByteBuilder WriteTable(ByteBuilder to, TableName table, Shape? shape, bool mayRepeat)
    {
        _repeats = mayRepeat && table.Value == _table && ReferenceEquals(shape, _last);
        _table = table.Value;
        return to.Text(_repeats ? null : _table);
    }

    /// <summary>Writes what <see cref="Read"/> reads.</summary>
    public void Write(ByteBuilder to, Shape shape)
    {
        if (_repeats) return;
        if (ReferenceEquals(shape, _last))
        {
            to.Bytes(_spelled);
            return;
        }

        var start = to.Length;
        LogEntryCodec.WriteShape(to, shape, null);
        (_last, _spelled) = (shape, to.Written[start..].ToArray());
    }

    /// <summary>Records in a run mostly name the same table too.</summary>
    public TableName ReadTable(ref ByteParser parser)
    {
        var length = parser.Number();
        _repeats = length == 0 && _last is not null;
        if (_repeats) return new TableName(_table);
        var name = parser.Bytes(length - 1);
        if (!Ascii.Equals(name, _table)) _table = Encoding.UTF8.GetString(name);
        return new TableName(_table);
    }

    public Shape Read(ref ByteParser parser)
    {
        if (_repeats) return _last!;
        var ahead = parser;
        if (_last is not null && ahead.Left >= _spelled.Length && ahead.Bytes(_spelled.Length).SequenceEqual(_spelled))
        {
            parser = ahead;
            return _last;
        }

        ahead = parser;
        var shape = LogEntryCodec.ReadShape(ref parser, null);
        _spelled = ahead.Bytes(parser.Position - ahead.Position).ToArray();
        return _last = known?.Intern(shape) ?? shape;
    }
}
