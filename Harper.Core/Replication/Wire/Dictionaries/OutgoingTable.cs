using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Schema;
using Harper.Core.Values;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Records;

namespace Harper.Core.Wire.Dictionaries;

/// <summary>
/// How the records of one table are written on one connection. The first 32 shapes are announced to the peer, and records name them by one byte. Any further
/// shape is written out with each record. Either way the values follow as they are stored.
/// </summary>
public sealed class OutgoingTable(TableDefinition definition)
{
    private const int MaxShared = 32;
    private const int MaxRememberedHeads = 4096;
    private const byte FirstSharedToken = 0x40;

    /// <summary>The id of a record's own shape when that is written out. It is the last one, because nested objects use ids from 0x60 upwards.</summary>
    private const byte InlineToken = 0x7F;

    private readonly Dictionary<Shape, byte[]> _heads = [];
    private readonly List<Shape> _shared = [];
    private Shape? _lastShape;
    private byte[] _lastHead = [];

    public TableDefinition Definition { get; private set; } = definition;

    /// <summary>True when the peer must get the table's description (132) before the next record.</summary>
    public bool MustBeAnnounced { get; private set; } = true;

    /// <summary>Takes the table's definition of a later commit. The announced shapes stay valid, and DB_SCHEMA tells the peer about new attributes.</summary>
    public void Refresh(TableDefinition definition)
    {
        MustBeAnnounced |= definition.Name != Definition.Name;
        Definition = definition;
    }

    /// <summary>The last description may not have reached the peer. It is sent again before the next record, and the shapes keep their numbers.</summary>
    public void Doubt() => MustBeAnnounced = true;

    /// <summary>Returns the bytes that name the shape; they go in front of the values.</summary>
    public ReadOnlySpan<byte> HeadOf(Shape shape)
    {
        if (ReferenceEquals(shape, _lastShape)) return _lastHead;
        if (!_heads.TryGetValue(shape, out var head)) head = NewHead(shape);
        (_lastShape, _lastHead) = (shape, head);
        return head;
    }

    /// <summary>The form that compiled programs call.</summary>
    public ControlFrame.TableFixedStructure Announce() => Announce(toOriginal: false);

    /// <summary>Makes the table's description (132), which the caller sends at once.</summary>
    public ControlFrame.TableFixedStructure Announce(bool toOriginal = false)
    {
        MustBeAnnounced = false;
        return new ControlFrame.TableFixedStructure(
            Definition.Id, Definition.Name, new TableStructures([], [.. _shared]),
            Definition.IsOfSql ? default
            : toOriginal ? Sessions.SchemaAnnouncement.ForOriginals(Definition)
                : [.. Definition.Attributes.Select(attribute => new AnnouncedAttribute(attribute.Name, attribute.Type, attribute.IsPrimaryKey))],
            Definition.SchemaDefined);
    }

    /// <summary>A record with its names written out, which a peer can read without the table's description.</summary>
    public static byte[] Inline(in EncodedRecord record) => [.. InlineHead(record.Shape.OnOriginals), .. record.Values.Span];

    private static byte[] InlineHead(Shape shape)
    {
        var inline = new ArrayBufferWriter<byte>(64);
        inline.Write<byte>([0xd4, 0x72, InlineToken]);
        var names = new ControlWriter(inline);
        names.Array(shape.Count);
        foreach (var name in shape.Names) names.Text(name);
        return inline.WrittenSpan.ToArray();
    }

    private byte[] NewHead(Shape shape)
    {
        byte[] head;
        if (_shared.Count < MaxShared && shape.Count > 0)
        {
            head = [(byte)(FirstSharedToken + _shared.Count)];
            _shared.Add(shape);
            MustBeAnnounced = true;
        }
        else
        {
            head = InlineHead(shape);
            if (_heads.Count >= MaxRememberedHeads) return head;
        }
        _heads.Add(shape, head);
        return head;
    }
}
