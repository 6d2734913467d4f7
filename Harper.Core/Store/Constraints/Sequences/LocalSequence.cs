using System.Runtime.CompilerServices;
using Harper.Core.Identity;
using Harper.Core.Schema;

namespace Harper.Core.Constraints;

/// <summary>A sequence of which each node reserves ranges, so that it needs no other node for a value (ADR 71).</summary>
/// <param name="Declared">With bounds that fit all columns which take its values.</param>
/// <param name="RangeSpan">The distance between the ends of a node's first range.</param>
internal sealed record LocalSequence(SequenceDeclaration Declared, long RangeSpan)
{
    /// <summary>The greatest integer that JavaScript and JSON clients represent exactly.</summary>
    public const long MaxSafeInteger = (1L << 53) - 1;

    private const long NarrowSpan = 1_000_000, WideSpan = 100_000_000, MinRangeValues = 1000, MaxGrowth = 100;

    /// <summary>One range for every node takes at most this fraction of the unreserved values.</summary>
    private const int Rounds = 4;

    private static readonly ConditionalWeakTable<DatabaseSchema, Dictionary<string, LocalSequence>> BySchema = [];

    public string Id => Declared.Id;

    /// <summary>By their ids.</summary>
    public static IReadOnlyDictionary<string, LocalSequence> AllIn(DatabaseSchema schema) => BySchema.GetValue(
        schema, static all => all.Sequences.Select(one => Of(all, one)).OfType<LocalSequence>().ToDictionary(one => one.Id));

    /// <summary>Null if the leader gives out each value.</summary>
    public static LocalSequence? Of(DatabaseSchema schema, SequenceDeclaration sequence)
    {
        var tables = schema.TablesDrawingFrom(sequence.Name).Where(table => table.Columns.Any(column => Uses(column, sequence))).ToList();
        if (sequence.Owner is { } owner && schema.Table(owner.Table) is { } owning) tables.Add(owning);
        if (tables is [] ? !schema.IsActiveActive : !tables.Exists(table => table.Placement.HasLocalConstraints)) return null;

        var limits = tables.SelectMany(table => table.Columns).Where(column => column.Sequence == sequence.Name).Select(MaxValueOf).ToList();
        var limit = limits.Append(long.MaxValue).Min();
        var fitted = sequence with { Least = Math.Max(sequence.Least, -limit - 1), Most = Math.Min(sequence.Most, limit) };

        // An application may store the values of a sequence without a column in 32 bits, as HiLo generators do.
        var isWide = limits.Count > 0 && limit == long.MaxValue && sequence.Type == TypeFamily.BigInt;
        return new LocalSequence(fitted, isWide ? WideSpan : NarrowSpan);
    }

    /// <summary>A sequence whose reserved ranges a schema change invalidates, so that an absent node would go on using them.</summary>
    public static SequenceDeclaration? FindInvalidated(DatabaseSchema stored, DatabaseSchema before, DatabaseSchema after)
    {
        var changed = after.ChangesSince(before).ConvertAll(change => (change.Before ?? change.After)!);
        var affectsAny = changed.Exists(one => one is DatabaseDeclaration
            || (one is TableDeclaration table && table.Columns.Any(column => column is { MayDraw: true, Sequence: null })));
        var names = changed.OfType<TableDeclaration>().SelectMany(table => table.Columns.AddRange(after.Table(table.Name)?.Columns ?? []))
            .Select(column => column.Sequence).Concat(changed.Select(one => one.Name)).OfType<string>();
        foreach (var sequence in affectsAny ? before.Sequences : names.Select(before.Sequence).OfType<SequenceDeclaration>())
        {
            if (!AllIn(stored).TryGetValue(sequence.Id, out var old) || after.Sequence(sequence.Name) is not { } next) continue;
            var keepsRanges = Of(after, next) is { Declared: var now } && now.Id == old.Id && now.Increment == old.Declared.Increment
                && now.Least <= old.Declared.Least && now.Most >= old.Declared.Most;
            if (!keepsRanges) return sequence;
        }

        return null;
    }

    /// <summary>A sequence of a new table whose dropped predecessor an absent node may still write. Those rows would arrive with their old keys.</summary>
    public static SequenceDeclaration? FindRecreated(DatabaseCatalog stored, DatabaseSchema after, TableDeclaration created)
    {
        if (stored.FindInLog(new TableName(created.Name))?.Declaration is not { Placement.HasLocalConstraints: true } dropped) return null;
        return dropped.Columns.Any(column => column.MayDraw) ? after.SequencesOwnedBy(created.Name).FirstOrDefault() : null;
    }

    /// <summary>
    /// A sequence from which an existing column starts to draw. An absent node would go on inserting keys from elsewhere, which that sequence may repeat.
    /// </summary>
    public static SequenceDeclaration? FindNewlyAttached(DatabaseSchema stored, DatabaseSchema before, DatabaseSchema after)
    {
        var changed = after.ChangesSince(before).ConvertAll(change => change.After);
        var drawing = changed.OfType<SequenceDeclaration>().SelectMany(sequence => after.TablesDrawingFrom(sequence.Name));
        foreach (var table in changed.OfType<TableDeclaration>().Union(drawing))
        {
            if (stored.Table(table.Name) is not { Placement.HasLocalConstraints: true } committed) continue;
            foreach (var column in table.Columns.Where(column => column.MayDraw))
            {
                if (committed.Columns.FirstOrDefault(old => old.Number == column.Number) is not { } existing) continue;
                var known = SequencesOf(stored, existing).Select(sequence => sequence.Id).ToHashSet();
                if (SequencesOf(after, column).FirstOrDefault(sequence => !known.Contains(sequence.Id)) is { } attached) return attached;
            }
        }

        return null;
    }

    /// <summary>The values that no node has reserved yet.</summary>
    public static SequenceRange Unreserved(SequenceDeclaration sequence, SequenceCounter counter)
    {
        // A sequence that was started or set beyond the safe integers stays there.
        if (Int128.Abs(counter.Last) <= MaxSafeInteger)
            sequence = sequence with { Least = Math.Max(sequence.Least, -MaxSafeInteger), Most = Math.Min(sequence.Most, MaxSafeInteger) };
        var next = counter.Following(sequence).FirstOrDefault();
        return next.IsGiven ? SequenceRange.Between(next.Last, EndOf(sequence), sequence.Increment) : default;
    }

    public static long EndOf(SequenceDeclaration sequence) => sequence.Increment > 0 ? sequence.Most : sequence.Least;

    /// <summary>How many values a node reserves next. It is 0 if none are left.</summary>
    /// <param name="used">How many the node has given out. A busy node needs more for an outage of the same length.</param>
    public long RangeSize(SequenceCounter counter, long used, int nodes)
    {
        var available = Declared.Cycles ? Capacity() : Unreserved(Declared, counter).Count;
        var initial = Math.Max(MinRangeValues, Math.Abs(RangeSpan / Declared.Increment));
        var share = Math.Max(available / (Rounds * nodes), Math.Min(available, 1));
        return Math.Min(Math.Clamp(used, initial, MaxGrowth * initial), share);
    }

    public bool IsNearlyExhausted(SequenceCounter counter) => !Declared.Cycles && Unreserved(Declared, counter).Count <= Capacity() / 10;

    private static IEnumerable<SequenceDeclaration> SequencesOf(DatabaseSchema schema, ColumnDeclaration column) =>
        schema.Sequences.Where(sequence => Uses(column, sequence));

    private static bool Uses(ColumnDeclaration column, SequenceDeclaration sequence) => column.Sequence is { } name ? name == sequence.Name
        : column.MayDraw && Mentions(column.Default!, SchemaIndex.LastPartOf(sequence.Name));

    /// <summary>Whether the name ends a string constant, as in <c>nextval('shop."Orders"')</c>.</summary>
    private static bool Mentions(string expression, string name)
    {
        var unquoted = expression.Replace("\"", "", StringComparison.Ordinal);
        var spelled = name.Replace("\"", "", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal);
        return unquoted.Contains($"'{spelled}'", StringComparison.OrdinalIgnoreCase) || unquoted.Contains($".{spelled}'", StringComparison.OrdinalIgnoreCase);
    }

    private static long MaxValueOf(ColumnDeclaration column) => column.Type.Family switch
    {
        TypeFamily.SmallInt => short.MaxValue,
        TypeFamily.Integer => int.MaxValue,
        _ => long.MaxValue,
    };

    private long Capacity() => Unreserved(Declared, new SequenceCounter(Declared.Start, IsGiven: false)).Count;
}
