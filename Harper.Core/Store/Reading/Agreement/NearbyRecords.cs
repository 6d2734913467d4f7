using Harper.Core.Keys;
using Harper.Core.Records;
using Harper.Core.Schema;

namespace Harper.Core.Reading;

/// <summary>Reads the records of a table under its write intents, with <see cref="NearbyRows"/> for each of them.</summary>
/// <param name="intents">In the order of their creation.</param>
internal sealed class NearbyRecords(IReadView view, TableDefinition table, IEnumerable<TableDefinition> intents) : IDisposable
{
    private readonly NearbyRows[] _sources = [.. intents.Reverse().Append(table).Select(source => new NearbyRows(view, source))];
    private readonly VisibleRecords _visible = new(view.Now);

    /// <param name="key">Must stay valid until the next call.</param>
    public VisibleRecord? Read(RecordKey key)
    {
        Row? row = null;
        for (var source = 0; row is null && source < _sources.Length; source++) row = _sources[source].Read(key);
        if (row is null || WriteIntents.IsDeletion(row.Value) || !_visible.TrySee(table, key, row, out var record)) return null;
        return record with { Record = record.Record with { Values = record.Record.Values.ToArray() } };
    }

    public void Dispose()
    {
        foreach (var source in _sources) source.Dispose();
    }
}
