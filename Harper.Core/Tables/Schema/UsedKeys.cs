using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Identity;

namespace Harper.Core.Schema;

/// <summary>The greatest key that was generated for a table of this name, within the range of one node.</summary>
/// <param name="NotedAt">Decides which entries are given up when there are too many.</param>
internal sealed record UsedKey(string Database, string Table, double Greatest, double NotedAt);

/// <summary>
/// Generated keys that no record may show any more, because of a drop or a restore. Nodes merge what they know in any order, and end with the same.
/// </summary>
internal sealed record UsedKeys
{
    public static readonly UsedKeys None = new([]);

    /// <summary>The list is part of a definition, which is stored and announced whole.</summary>
    private const int MostEntries = 1000;

    private UsedKeys(ImmutableArray<UsedKey> all) => All = all;

    public ImmutableArray<UsedKey> All { get; }

    /// <summary>The first key of a node's range: those for Int have 20 bits and lie below all others, which have 32.</summary>
    public static long RangeOf(double key) => (long)key & -SizeOfRange(key);

    /// <summary>A text that cannot be read counts as empty.</summary>
    public static UsedKeys Parse(string? text)
    {
        try
        {
            return text is null ? None : None.With(JsonSerializer.Deserialize<UsedKey[]>(text)?.OfType<UsedKey>() ?? []);
        }
        catch (JsonException)
        {
            return None;
        }
    }

    /// <summary>Null: there are none.</summary>
    public string? ToText() => All.IsEmpty ? null : JsonSerializer.Serialize(All);

    /// <summary>The key after which a table goes on in the range that begins at <paramref name="first"/>; 0: it begins at the start.</summary>
    /// <param name="born">
    /// When the table was created. Once its dropped predecessors have used half of the range, it begins at the start again. Otherwise a job that drops and
    /// loads a table each night would run out of keys.
    /// </param>
    public double GreatestOf(DatabaseName database, TableName table, double first, double born = 0)
    {
        var used = All.FirstOrDefault(key => key.Database == database.Value && key.Table == table.Value && RangeOf(key.Greatest) == RangeOf(first));
        if (used is null) return 0;
        var isHalfUsed = used.Greatest - RangeOf(first) >= SizeOfRange(first) / 2;
        return isHalfUsed && used.NotedAt < born ? 0 : used.Greatest;
    }

    public UsedKeys With(IEnumerable<UsedKey> more) => new(
    [
        .. All.Concat(more).GroupBy(key => (key.Database, key.Table, RangeOf(key.Greatest)))
            .Select(range => range.OrderByDescending(key => key.Greatest).ThenBy(key => key.NotedAt).First())
            .OrderByDescending(key => key.NotedAt)
            .ThenBy(key => key.Database, StringComparer.Ordinal).ThenBy(key => key.Table, StringComparer.Ordinal).ThenBy(key => key.Greatest)
            .Take(MostEntries),
    ]);

    /// <summary>Counts a further 256th of each range as used, for the keys that a lost node gave out after its last word: 4,096 for an Int.</summary>
    public UsedKeys WithMargin() => None.With(
        from key in All
        let size = SizeOfRange(key.Greatest)
        select key with { Greatest = Math.Min(key.Greatest + (size >> 8), RangeOf(key.Greatest) + size - 1) });

    public bool Equals(UsedKeys? other) => other is not null && All.SequenceEqual(other.All);

    public override int GetHashCode() => All.Length;

    private static long SizeOfRange(double key) => key <= int.MaxValue ? 1L << 20 : 1L << 32;
}
