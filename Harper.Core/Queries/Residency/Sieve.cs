using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Records;
using Harper.Core.Search;
using Harper.Core.Values;
using static Harper.Core.Search.SearchCondition;

namespace Harper.Core.Residency;

/// <summary>
/// The part of a search's condition that a holder can test, so that it need not send the records that fail. Computed attributes and relationships are left out.
/// Every record that the search finds passes the sieve.
/// </summary>
public sealed class Sieve
{
    /// <summary>The sieve goes with each batch of keys, so a longer one would save little.</summary>
    private const int MaxBytes = 32 * 1024;

    /// <summary>The sieve of a routed table saves all records that fail, and may hold a long vector.</summary>
    private const int MaxRoutedBytes = 256 * 1024;

    private const int MaxDepth = 16;
    private const byte OfComparison = 0, OfAll = 1, OfAny = 2, OfNear = 3, OfWords = 5;

    /// <summary>Release 0.3.0 folds words differently. Each side refuses the other's kind, and the querying node then tests the records itself.</summary>
    private const byte OfFirstWords = 4;

    /// <summary>What a holder answers to a sieve that it cannot read, as one of an earlier version does for words.</summary>
    internal const string Unknown = "The condition is none that this node can test.";

    private readonly SearchCondition _condition;

    private Sieve(SearchCondition condition, ReadOnlyMemory<byte> bytes) => (_condition, Bytes) = (condition, bytes);

    internal ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>Only the records that the search finds pass.</summary>
    internal bool IsExact { get; private init; }

    /// <summary>Null: a holder can test nothing of it.</summary>
    public static Sieve? Of(SearchCondition condition) => Of(condition, isRouted: false);

    /// <param name="isRouted">The holders are of a version that tests every comparison exactly.</param>
    internal static Sieve? Of(SearchCondition condition, bool isRouted)
    {
        if (Testable(condition, 0, isRouted) is not { } testable) return null;
        var bytes = new ArrayBufferWriter<byte>();
        Write(new StoredWriter(bytes), testable);
        return bytes.WrittenCount <= (isRouted ? MaxRoutedBytes : MaxBytes)
            ? new Sieve(testable, bytes.WrittenMemory) { IsExact = isRouted && IsAllTested(condition, 0) } : null;
    }

    public bool Passes(in EncodedRecord record) => _condition.Matches(record);

    /// <exception cref="InvalidDataException">The bytes are no sieve.</exception>
    internal static Sieve Read(ReadOnlyMemory<byte> bytes)
    {
        var from = new StoredReader(bytes);
        return bytes.Length <= MaxRoutedBytes ? new Sieve(Read(ref from, 0), bytes) : throw Malformed();
    }

    internal static void WriteWords(StoredWriter to, SearchCondition.Words words)
    {
        to.Number(words.Names.Length);
        foreach (var name in words.Names) to.Text(name);
        to.Byte((byte)words.Sought.Comparator);
        to.Text(words.Sought.Text);
    }

    /// <param name="count">The number of attributes, which was read already.</param>
    internal static SearchCondition.Words ReadWords(ref StoredReader from, int count)
    {
        var names = new string[count];
        for (var i = 0; i < count; i++) names[i] = from.Text();
        var comparator = (Comparator)from.Byte();
        return comparator.SeeksWords() ? new SearchCondition.Words([.. names], SoughtWords.Of(comparator, from.Text())) : throw Malformed();
    }

    private static bool IsAllTested(SearchCondition condition, int depth) => depth <= MaxDepth && condition switch
    {
        And all => all.Parts.All(part => IsAllTested(part, depth + 1)),
        Or any => any.Parts.All(part => IsAllTested(part, depth + 1)),
        _ => condition is Comparison or SearchCondition.Words or Near { Distance.Computed: null },
    };

    private static SearchCondition? Testable(SearchCondition condition, int depth, bool isRouted)
    {
        return depth > MaxDepth ? null : condition switch
        {
            Comparison or Near { Distance.Computed: null } when isRouted => condition,
            SearchCondition.Words => condition,

            // Holders of an older version would take this comparator for another.
            Comparison { Comparator: Comparator.ContainsAnyCase } => null,
            Comparison test => test with { IsWhole = false },
            And all when Among(all.Parts) is { IsEmpty: false } parts => new And(parts),
            Or any when Among(any.Parts) is var parts && parts.Length == any.Parts.Length => new Or(parts),
            _ => null,
        };

        ImmutableArray<SearchCondition> Among(ImmutableArray<SearchCondition> parts) =>
            [.. parts.Select(part => Testable(part, depth + 1, isRouted)).OfType<SearchCondition>()];
    }

    private static void Write(StoredWriter to, SearchCondition condition)
    {
        if (condition is Near near)
        {
            to.Byte(OfNear);
            to.Number(near.IsInclusive ? 1 : 0);
            near.Distance.Write(to);
            to.Double(near.Bound);
            return;
        }

        if (condition is SearchCondition.Words words)
        {
            to.Byte(OfWords);
            WriteWords(to, words);
            return;
        }

        if (condition is not Comparison test)
        {
            var parts = condition is And all ? all.Parts : ((Or)condition).Parts;
            to.Byte(condition is And ? OfAll : OfAny);
            to.Number(parts.Length);
            foreach (var part in parts) Write(to, part);
            return;
        }

        to.Byte(OfComparison);
        to.Number(test.Path.Length);
        foreach (var name in test.Path) to.Text(name);
        to.Byte((byte)test.Comparator);
        to.Number((test.IsOpenBelow ? 1 : 0) | (test.IsOpenAbove ? 2 : 0) | (test.IsKey ? 4 : 0) | (test.IsStored ? 8 : 0) | (test.IsWhole ? 16 : 0));
        test.Operand.Write(to);
        if (test.Comparator == Comparator.Between) test.High!.Write(to);
    }

    private static SearchCondition Read(ref StoredReader from, int depth)
    {
        var (kind, count) = (from.Byte(), from.Count());
        if (depth > MaxDepth || kind is > OfWords or OfFirstWords) throw Malformed();
        if (kind == OfWords) return ReadWords(ref from, count);
        if (kind == OfNear) return new Near(Vectors.DistanceTo.Read(ref from), from.Double(), IsInclusive: count != 0);
        if (kind != OfComparison)
        {
            var parts = new SearchCondition[count];
            for (var i = 0; i < count; i++) parts[i] = Read(ref from, depth + 1);
            return kind == OfAll ? new And([.. parts]) : new Or([.. parts]);
        }

        var path = new string[count];
        for (var i = 0; i < count; i++) path[i] = from.Text();
        var (comparator, flags) = ((Comparator)from.Byte(), from.Number());
        if (count == 0 || comparator > Comparator.ContainsAnyCase || flags > 31) throw Malformed();
        return new Comparison([.. path], comparator, SearchOperand.Read(ref from), comparator == Comparator.Between ? SearchOperand.Read(ref from) : null)
        {
            IsOpenBelow = (flags & 1) != 0, IsOpenAbove = (flags & 2) != 0, IsKey = (flags & 4) != 0, IsStored = (flags & 8) != 0,
            IsWhole = (flags & 16) != 0,
        };
    }

    private static InvalidDataException Malformed() => new(Unknown);
}
