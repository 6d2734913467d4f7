using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Planning;
using Harper.Core.Sql.Syntax;
using Harper.Core.Values;

namespace Harper.Core.Sql.Postgres;

/// <summary>The sorts of values that an attribute was seen to hold.</summary>
[Flags]
internal enum Sorts
{
    None = 0,
    Truth = 1,
    Whole = 2,
    Fraction = 4,
    Number = Whole | Fraction,
    Big = 8,
    Date = 16,
    Text = 32,
    Bytes = 64,
    Nested = 128,
}

/// <summary>What the first records of a table hold. A column needs its type before a row is read, also if no schema declares one.</summary>
/// <param name="Commits">Of the table when it was taken; null: other nodes hold records too.</param>
internal sealed record ValueSample(Dictionary<string, Sorts> Found, int Records, long? Commits, DateTimeOffset Taken)
{
    private const int MostRecords = 1000, FewRecords = 50, MostBytes = 4 << 20;

    private static readonly TimeSpan Life = TimeSpan.FromSeconds(5);
    private static readonly ConditionalWeakTable<TableDefinition, ValueSample> Latest = [];
    private static readonly IndexRange NotNull = new(KeyCodec.FromValue(SqlCodec.Encode(false)).Bytes);

    private readonly ConcurrentDictionary<string, (long Commits, Sorts Sorts)> _ends = new();

    /// <summary>The table had no further records.</summary>
    public bool IsWhole { get; private init; }

    public static async ValueTask<ValueSample?> OfAsync(DatabaseName database, TableDefinition table, long? commits, ISqlHost host)
    {
        var isDeclared = table.Attributes.All(attribute => attribute.Type is not (null or "Any") || attribute.Assigned != AssignedTime.None);
        if (Latest.TryGetValue(table, out var known)
            && ((commits is not null && known.Commits == commits)
                || ((isDeclared || known.Records > FewRecords) && (host.Now - known.Taken).Duration() < Life)))
            return known;
        if (isDeclared && commits is null) return known;
        try
        {
            known = await TakeAsync(database, table, commits, host).ConfigureAwait(false);
        }
        catch (OperationError away) when (away.Status is 502 or 503 && (known is not null || table.SchemaDefined))
        {
            // The statement itself may need none of the holders that are away.
            if (known is null) return null;
            known = known with { Taken = host.Now };
        }

        Latest.AddOrUpdate(table, known);
        return known;
    }

    public static Sorts SortOf(ReadOnlySpan<byte> value) => new ValueReader(value).Kind switch
    {
        ValueKind.Null or ValueKind.Undefined => Sorts.None,
        ValueKind.Boolean => Sorts.Truth,
        ValueKind.Number => new ValueReader(value).ReadNumber() is var number && (long)number == number ? Sorts.Whole : Sorts.Fraction,
        ValueKind.BigInteger => Sorts.Big,
        ValueKind.Date => Sorts.Date,
        ValueKind.Text => Sorts.Text,
        ValueKind.Binary => Sorts.Bytes,
        _ => Sorts.Nested,
    };

    /// <summary>Keys and indexes order values by their sorts, so their two ends show a mixture anywhere in the table.</summary>
    public Sorts Of(AttributeDefinition attribute, TableDefinition table, IReadView view)
    {
        var sorts = Found.GetValueOrDefault(attribute.Name);
        if (Commits is null || attribute is { Indexed: false, IsPrimaryKey: false } || view.StoreOf(table) is not { Commits: var commits }) return sorts;
        if (!_ends.TryGetValue(attribute.Name, out var ends) || (ends.Commits != commits && attribute.Type is null or "Any"))
            _ends[attribute.Name] = ends = (commits, End(descending: false) | End(descending: true));
        return sorts | ends.Sorts;

        Sorts End(bool descending)
        {
            using var records = attribute.IsPrimaryKey ? view.Scan(table, null, descending) : view.ScanIndex(table, attribute, NotNull, descending);
            return records.MoveNext() && RecordReader.TryFind(records.Current.Record, attribute.Name, out var value) ? SortOf(value) : Sorts.None;
        }
    }

    private static async Task<ValueSample> TakeAsync(DatabaseName database, TableDefinition table, long? commits, ISqlHost host)
    {
        var (found, records, bytes) = (new Dictionary<string, Sorts>(), 0, 0L);
        await foreach (var record in host.Node.SampleAsync(database, table.Name, new SearchQuery(null) { Limit = MostRecords }).ConfigureAwait(false))
        {
            for (var reader = new RecordReader(record.Record); reader.MoveNext();)
                found[reader.Name] = found.GetValueOrDefault(reader.Name) | SortOf(reader.Value);
            if (++records > FewRecords & (bytes += record.Record.Values.Length) > MostBytes) break;
        }

        // Where the index lies on other nodes, a search finds a text among numbers or a number among texts.
        var unsure = table.Attributes.Where(attribute =>
            attribute is { Type: null or "Any", Assigned: AssignedTime.None } and not { Indexed: false, IsPrimaryKey: false });
        foreach (var name in commits is null && (records == MostRecords || bytes > MostBytes) ? unsure.Select(attribute => attribute.Name) : [])
        {
            object least = (found.GetValueOrDefault(name) & (Sorts.Number | Sorts.Date)) == 0 ? double.MinValue : "";
            var other = new SearchQuery(SearchConditions.Compare(table, new Field(0, 0, 0, name, null), Comparator.GreaterThanEqual, least)) { Limit = 1 };
            await foreach (var record in host.Node.SampleAsync(database, table.Name, other).ConfigureAwait(false))
                if (RecordReader.TryFind(record.Record, name, out var value)) found[name] = found.GetValueOrDefault(name) | SortOf(value);
        }

        return new ValueSample(found, records, commits, host.Now) { IsWhole = records < MostRecords && bytes <= MostBytes };
    }
}
