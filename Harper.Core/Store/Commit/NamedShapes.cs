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
    private Shape? _last;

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
