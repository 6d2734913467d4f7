using System.Numerics;
using Harper.Core.Sql.Cells;

namespace Harper.Core.Sql.Running;

/// <summary>Rows that are dealt to files by their hash, so that each file can be joined or grouped alone.</summary>
/// <param name="level">How often the rows were dealt before. Each time takes other bits of the hash.</param>
internal sealed class Partitions(int[] slots, int level, SqlRun run)
{
    private const int Bits = 4;

    public RowFile[] Files { get; } = [.. Enumerable.Range(0, 1 << Bits).Select(_ => new RowFile(slots, run))];

    /// <summary>A hash table takes the lowest bits, so these take the highest.</summary>
    public void Add(int hash, Cell[] row, long number) => Files[BitOperations.RotateLeft((uint)hash, Bits * level) >> (32 - Bits)].Add(row, number);
}
