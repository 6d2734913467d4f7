using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Values;
using Harper.Core.Wire.Control;

namespace Harper.Core.Wire.Dictionaries;

/// <summary>
/// Remembers which origins and tables the peer of one connection has been told about, and adds the control messages that must go before a record.
/// </summary>
/// <param name="toOriginal">The peer is an original, where some attributes have another name.</param>
public sealed class OutgoingDictionary(NodeName self, bool toOriginal = false)
{
    private readonly Dictionary<int, OutgoingTable> _tables = [];
    private OutgoingTable? _last;

    /// <summary>The form that compiled programs call.</summary>
    public OutgoingDictionary(NodeName self)
        : this(self, toOriginal: false) { }

    public OutgoingOrigins Origins { get; } = new(self);

    /// <summary>Adds a map of origins (141) if the peer does not know this origin yet.</summary>
    public void Prepare(NodeName origin, ICollection<byte[]> messages)
    {
        if (Origins.IsAnnounced(origin)) return;
        Origins.Add(origin);
        messages.Add(ControlFrameCodec.Encode(Origins.Map()));
    }

    /// <summary>Adds the table's description (132) if the peer does not know the table or this shape yet. Returns the table.</summary>
    public OutgoingTable Prepare(TableDefinition definition, Shape shape, ICollection<byte[]> messages)
    {
        var table = Table(definition);
        table.HeadOf(shape);
        if (table.MustBeAnnounced) messages.Add(ControlFrameCodec.Encode(table.Announce(toOriginal)));
        return table;
    }

    /// <summary>Makes every table be announced again, because messages that announced them may never have been sent.</summary>
    public void Doubt()
    {
        foreach (var table in _tables.Values) table.Doubt();
    }

    private OutgoingTable Table(TableDefinition definition)
    {
        if (ReferenceEquals(_last?.Definition, definition)) return _last!;
        if (!_tables.TryGetValue(definition.Id, out var table)) _tables.Add(definition.Id, table = new OutgoingTable(definition));
        else table.Refresh(definition);
        return _last = table;
    }
}
