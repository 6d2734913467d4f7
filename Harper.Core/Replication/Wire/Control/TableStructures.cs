using System.Collections.Immutable;
using Harper.Core.Values;
using Harper.Core.Wire.Records;

namespace Harper.Core.Wire.Control;

/// <summary>
/// The part of message 132 that says how a table's values are encoded: typed structs (first byte 0x20-0x3F) and shared shapes (0x40-0x7F). Both lists only
/// grow.
/// </summary>
public sealed record TableStructures(ImmutableArray<ImmutableArray<TypedSlot>> TypedStructs, ImmutableArray<Shape> Structures)
{
    public static readonly TableStructures Empty = new([], []);
}
