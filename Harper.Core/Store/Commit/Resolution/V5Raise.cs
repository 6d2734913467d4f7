using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Transactions;

namespace Harper.Core.Sessions;

/// <summary>
/// Makes a copied row that several nodes wrote newer than its last change, because v5 may have that change without the others. Likewise a row with a counter,
/// whose sum may be wrong there. A step is the smallest that a version has, a quarter of a microsecond, so later changes still win.
/// </summary>
/// <param name="Peer">It becomes the origin. A node of ours that met such a version under its own name would take it for a write that it lost.</param>
/// <param name="Below">The start of the copy. From there on v5 logs copied rows, and would send them to all nodes as its own puts.</param>
public readonly record struct V5Raise(NodeName Peer, int Steps, double Below)
{
    internal CopiedChange Of(CopiedChange merged, Row row)
    {
        if (merged.Change.Kind != ChangeKind.Put || (row.Adds.IsEmpty && (row.Base == merged.Stamp || !HasOthers(row, merged.Stamp.Origin)))) return merged;
        var last = row.Adds.Select(add => add.Stamp).Append(merged.Stamp).Max();
        var version = BitConverter.Int64BitsToDouble(BitConverter.DoubleToInt64Bits(last.Version) + Steps);
        return merged with { Stamp = version < Below ? new Stamp(version, Peer) : last };
    }

    internal static bool HasOthers(Row row, NodeName origin) =>
        (row.Base != default && row.Base.Origin != origin) || row.Patched.Any(patch => patch.Stamp.Origin != origin);
}
