using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Search;
using Harper.Core.Sql.Sharing;

namespace Harper.Core.Routing;

/// <summary>Asks a node for the next stretch of a scan of a routed table. docs/internals/wire-protocol.md has the bytes.</summary>
/// <param name="Walk">With an empty attribute it goes through the keys, and its places have no value.</param>
internal sealed record StretchQuestion(IndexWalk Walk)
{
    public Sieve? Sieve { get; init; }

    /// <summary>The first records of this order are all that the search needs.</summary>
    public BestRecords? Best { get; init; }

    public StatementPart? Statement { get; init; }

    /// <summary>The only attributes that the reader looks at; null: it needs whole records.</summary>
    public HashSet<string>? Needs { get; init; }

    /// <summary>The most places of the answer.</summary>
    public int Limit { get; init; } = HolderQuestion.MaxKeys;

    /// <summary>
    /// The nodes that are asked, by their index in the layout, the asker first. Each record is sent by the asker if it is a holder, else by its first holder
    /// among them. Empty: the table is not calm, so every node names all that it has.
    /// </summary>
    public ImmutableArray<int> Among { get; init; } = [];

    /// <summary>Null: the walk goes through the keys, or through the index of one stored attribute.</summary>
    public MergedScan? Merged => Walk.Order as MergedScan;

    public bool IsByKey => Walk.Attribute.Length == 0;

    public static StretchQuestion OfKeys(IndexRange range, bool descending) => new(new IndexWalk("", range, descending));

    /// <exception cref="InvalidDataException">The bytes are no such question.</exception>
    public static StretchQuestion Read(ReadOnlyMemory<byte> bytes, Constraints.IExpressionDialect? dialect = null)
    {
        var from = new StoredReader(bytes);
        var (attribute, descending, limit) = (from.Text(), from.Byte() != 0, Math.Clamp(from.Number(), 1, HolderQuestion.MaxKeys));
        var (low, high) = (HolderQuestion.ReadBound(ref from), HolderQuestion.ReadBound(ref from));
        var range = new IndexRange(low.Value, low.Inclusive, high.Value, high.Inclusive)
        {
            After = from.Byte() == 0 ? null : HolderAnswer.ReadPlace(ref from),
        };
        var (among, needs) = (from.Numbers(), new string[from.Count()]);
        for (var i = 0; i < needs.Length; i++) needs[i] = from.Text();
        var question = new StretchQuestion(new IndexWalk(attribute, range, descending))
        {
            Needs = needs.Length == 0 ? null : [.. needs],
            Limit = limit,
            Among = [.. among],
            Sieve = from.Counted() is { IsEmpty: false } sieve ? Sieve.Read(sieve) : null,
            Best = from.Counted() is { IsEmpty: false } best ? BestRecords.Read(best) : null,
            Statement = from.Counted() is { IsEmpty: false } statement ? StatementPart.Read(statement, dialect) : null,
        };
        return from.AtEnd ? question : question with { Walk = question.Walk with { Order = MergedScan.Read(ref from) } };
    }

    public StretchQuestion After(IndexPlace? place) => place is null ? this : this with { Walk = Walk with { Range = Walk.Range with { After = place } } };

    public ReadOnlyMemory<byte> Write()
    {
        var (bytes, range) = (new ArrayBufferWriter<byte>(), Walk.Range);
        var to = new StoredWriter(bytes);
        to.Text(Walk.Attribute);
        to.Byte(Walk.Descending ? (byte)1 : (byte)0);
        to.Number(Limit);
        HolderQuestion.WriteBound(to, range.From, range.FromInclusive);
        HolderQuestion.WriteBound(to, range.To, range.ToInclusive);
        to.Byte(range.After is null ? (byte)0 : (byte)1);
        if (range.After is { } after) HolderAnswer.WritePlace(to, after);
        to.Numbers(Among.AsSpan());
        to.Number(Needs?.Count ?? 0);
        foreach (var name in Needs ?? []) to.Text(name);
        to.Counted(Sieve is null ? default : Sieve.Bytes.Span);
        to.Counted(Best is null ? default : Best.Bytes.Span);
        to.Counted(Statement is null ? default : Statement.Bytes.Span);
        Merged?.Write(to);
        return bytes.WrittenMemory;
    }

    /// <summary>Null: the scan does not return the record.</summary>
    public IndexPlace? PlaceOf(in VisibleRecord record) => !IsByKey ? Walk.PlaceOf(record)
        : IndexScan.IsIn(Walk.Range, record.Key.Span) ? new IndexPlace(default, new Keys.RecordKey(record.Key.Span.ToArray())) : null;

    /// <summary>Whether the place has yet to come.</summary>
    public bool IsAhead(IndexPlace place) => Walk.Range.After is not { } after || Walk.Compare(place, after) > 0;
}
