using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Values;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Records;

namespace Harper.Core.Wire.Dictionaries;

/// <summary>What the peer of one connection means by its ids of origins and tables. An unknown id is an error, never a guess (rule 19).</summary>
public sealed class IncomingDictionary(ShapeCache shapes)
{
    private const int MostResidencyNames = 1_000_000;

    private readonly Dictionary<int, NodeName> _origins = [];
    private readonly Dictionary<int, IncomingTable> _tables = [];
    private readonly Dictionary<long, ImmutableArray<NodeName>> _residencies = [];
    private int _residencyNames;

    /// <summary>Takes a 130, 132 or 141; false: it is another frame.</summary>
    public bool Learn(ControlFrame frame)
    {
        switch (frame)
        {
            case ControlFrame.NodeNameToIdMap map:
                _origins.Clear();
                foreach (var (name, id) in map.Ids) _origins[id] = name;
                return true;
            case ControlFrame.TableFixedStructure table:
                _tables[table.TableId] = new IncomingTable(table.Table, Structures(table.Structures));
                return true;
            case ControlFrame.ResidencyList list:
                if ((_residencyNames += list.Nodes.Length + 1) > MostResidencyNames) throw FrameError.TooLarge("the lists of holders", _residencyNames, MostResidencyNames);
                _residencies[list.ResidencyId] = list.Nodes;
                return true;
            default:
                return false;
        }
    }

    /// <summary>True when a map of this connection had this origin.</summary>
    public bool Knows(NodeName origin) => _origins.ContainsValue(origin);

    public NodeName Origin(int id) => _origins.TryGetValue(id, out var name)
        ? name
        : throw new FrameError(FrameErrorCode.UnknownOrigin, $"origin id {id} is in no map of origins of this connection");

    public IncomingTable Table(int id) => _tables.TryGetValue(id, out var table)
        ? table
        : throw new FrameError(FrameErrorCode.UnknownTable, $"table id {id} was not bound to a table on this connection");

    /// <summary>The nodes that a 130 has named; null: none had this id.</summary>
    internal ImmutableArray<NodeName>? Holders(uint? id) => id is { } known && _residencies.TryGetValue(known, out var nodes) ? nodes : null;

    private RecordStructures Structures(TableStructures announced)
    {
        try
        {
            return new RecordStructures(announced.TypedStructs, [.. announced.Structures.Select(shape => shape.Names)], shapes);
        }
        catch (ValueFormatException fault)
        {
            throw FrameError.Malformed($"the structures of a table: {fault.Message}");
        }
    }
}

/// <summary>The table that a message 132 bound to an id.</summary>
public sealed record IncomingTable(TableName Name, RecordStructures Structures);
