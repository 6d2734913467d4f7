using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Search;
using Harper.Core.Vectors;

namespace Harper.Core.Routing;

/// <summary>Keeps those records of a stretch that may be on the page of a sorted answer.</summary>
internal interface IRecordChoice
{
    IEnumerable<RecordKey> Chosen { get; }

    /// <summary>False: its place in the order cannot be told here, so the record must be sent.</summary>
    bool TryAdd(in VisibleRecord record);
}

/// <summary>The order and the page of a search that no index sorts. A holder sorts its records by it, and sends only the first.</summary>
internal sealed class BestRecords
{
    /// <summary>With a longer page most records of a stretch would be sent anyway.</summary>
    public const int MostKept = 1000;

    private const int MostRecordBytes = 16 << 10;

    private readonly ImmutableArray<SortTerm> _terms;
    private readonly int _keep;
    private readonly bool _missingLast;

    private BestRecords(ImmutableArray<SortTerm> terms, int keep, bool missingLast, ReadOnlyMemory<byte> bytes) =>
        (_terms, _keep, _missingLast, Bytes) = (terms, keep, missingLast, bytes);

    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>Null: the search has no page, or holders cannot tell its order.</summary>
    public static BestRecords? Of(ImmutableArray<SortTerm> terms, SearchQuery query)
    {
        if (terms.IsEmpty || query.Limit + (long)query.Offset is not (> 0 and <= MostKept and var keep)) return null;
        if (terms.Any(term => term.Order is not null || (term.Value is not null && term.Distance is not { Computed: null }))) return null;
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Number((int)keep);
        to.Byte(query.MissingLast ? (byte)1 : (byte)0);
        foreach (var term in terms)
        {
            to.Number(term.Path.Length);
            foreach (var name in term.Path) to.Text(name);
            to.Number((term.Descending ? 1 : 0) | (term.IsKey ? 2 : 0) | (term.Distance is null ? 0 : 4));
            term.Distance?.Write(to);
        }

        return new BestRecords(terms, (int)keep, query.MissingLast, bytes.WrittenMemory);
    }

    /// <exception cref="InvalidDataException">The bytes are no order.</exception>
    public static BestRecords Read(ReadOnlyMemory<byte> bytes)
    {
        var (from, terms) = (new StoredReader(bytes), ImmutableArray.CreateBuilder<SortTerm>());
        var (keep, missingLast) = (Math.Clamp(from.Number(), 1, MostKept), from.Byte() != 0);
        while (!from.AtEnd)
        {
            var path = new string[from.Count()];
            for (var i = 0; i < path.Length; i++) path[i] = from.Text();
            var flags = from.Number();
            var term = new SortTerm([.. path], (flags & 1) != 0) { IsKey = (flags & 2) != 0 };
            if ((flags & 4) != 0) term = term with { Value = DistanceTo.Read(ref from).Encoded };
            terms.Add(path.Length > 0 ? term : throw new InvalidDataException("The order names no attribute."));
        }

        return new BestRecords(terms.DrainToImmutable(), keep, missingLast, bytes);
    }

    public IRecordChoice Choice() => new Sorted(new SearchSort(_terms, _keep, long.MaxValue, _missingLast), _keep);

    private sealed class Sorted(SearchSort sort, int keep) : IRecordChoice
    {
        public IEnumerable<RecordKey> Chosen => sort.InOrder().Take(keep).Select(record => record.Key);

        public bool TryAdd(in VisibleRecord record)
        {
            // The sort keeps copies of twice its page, which bounds its memory only if no record is huge.
            if ((long)record.Record.Values.Length * keep > (long)MostRecordBytes * MostKept) return false;
            sort.Add(record);
            return true;
        }
    }
}
