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
    private Shape? _last;

    /// <summary>Writes what <see cref="Read"/> reads.</summary>
    public void Write(ByteBuilder to, Shape shape)
    {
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
        var name = parser.Bytes(parser.Number() - 1);
        if (!Ascii.Equals(name, _table)) _table = Encoding.UTF8.GetString(name);
        return new TableName(_table);
    }

    public Shape Read(ref ByteParser parser)
    {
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
