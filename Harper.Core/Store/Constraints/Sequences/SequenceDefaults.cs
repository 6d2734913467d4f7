using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Constraints;

/// <summary>
/// The sequence values for the defaults of one write request to tables with local constraints. The writer cannot wait for a value,
/// so the request draws them first. A SQL session computes its defaults itself.
/// </summary>
internal sealed class SequenceDefaults
{
    private readonly Dictionary<string, List<long>> _values = [];

    public static bool Concerns(TableDefinition table) =>
        table is { HasLocalConstraints: true, Declaration: { } declared } && declared.Columns.Any(column => column.MayDraw && column.Name != declared.Key);

    /// <summary>How many values the writes need of each sequence, by its name.</summary>
    public static Dictionary<string, int> Needed(IReadView view, IEnumerable<LocalWrite> writes, IExpressions expressions)
    {
        Dictionary<string, int> counts = [];
        foreach (var ofTable in writes.Where(write => write.Source == WriteSource.Client).GroupBy(write => write.Table))
        {
            if (view.Catalog.Find(ofTable.Key) is not { Declaration: { } declared } table || !Concerns(table)) continue;
            var deleted = ofTable.Where(write => write.Mode == WriteMode.Delete).Select(write => write.Key).ToHashSet();
            foreach (var write in ofTable.Where(write => write.Mode is WriteMode.Insert or WriteMode.Put or WriteMode.Upsert or WriteMode.Patch))
            {
                if (write.Mode != WriteMode.Put && !deleted.Contains(write.Key) && view.TryRead(table, write.Key, out _)) continue;
                foreach (var column in declared.Columns.Where(column => column.MayDraw && column.Name != declared.Key && Lacks(write.Value, column.Name)))
                {
                    if (column.Sequence is { } sequence) Count(sequence);
                    else expressions.Compute(declared, column.Default!, column.Type, EncodedRecord.Empty, Count);
                }
            }
        }

        return counts;

        long Count(string sequence)
        {
            counts[sequence] = counts.GetValueOrDefault(sequence) + 1;
            return view.Catalog.Schema.Sequence(sequence)?.Start ?? 1;
        }
    }

    public void Add(SequenceDeclaration sequence, List<long> values) => _values[sequence.Id] = values;

    /// <summary>By the ids of the sequences. The writer may evaluate a request more than once, and begins with the same values each time.</summary>
    public Dictionary<string, Queue<long>> Open() => _values.ToDictionary(one => one.Key, one => new Queue<long>(one.Value));

    private static bool Lacks(EncodedRecord record, string column) =>
        !RecordReader.TryFind(record, column, out var given) || new ValueReader(given).Kind == ValueKind.Undefined;
}
