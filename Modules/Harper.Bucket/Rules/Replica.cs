using Harper.Core.Backups;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Journal;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Buckets;

/// <summary>A database that is being rebuilt. It collects requests, and commits many at once.</summary>
internal sealed class Replica(DatabaseEngine engine, double moment) : IDisposable
{
    private const int MostRows = 2000, MostBytes = 4 << 20;

    private readonly List<CommitRequest> _waiting = [];
    private long _rows, _bytes;

    /// <summary>The database with all that was added.</summary>
    public DatabaseEngine Engine
    {
        get
        {
            Flush();
            return engine;
        }
    }

    public void Add(CommitRequest request, int rows = MostRows)
    {
        _waiting.Add(request);
        (_rows, _bytes) = (_rows + rows, _bytes + request.Bytes);
        if (_rows >= MostRows || _bytes >= MostBytes) Flush();
    }

    public void Edit(SchemaEdit edit) => Add(new CommitRequest.Schema([edit]));

    /// <exception cref="InvalidDataException">The database refuses a change.</exception>
    public void Flush()
    {
        if (_waiting.Count > 0) LogReplay.Commit(engine, _waiting, moment);
        _waiting.Clear();
        (_rows, _bytes) = (0, 0);
    }

    /// <summary>All rows of a table as they are now, in portions.</summary>
    public IEnumerable<List<RowImage>> Rows(TableName name)
    {
        using var view = Engine.OpenView(moment);
        if (view.Catalog.FindStored(name) is not { } table) yield break;
        using var rows = view.ScanRows(table);
        var (portion, bytes) = (new List<RowImage>(), 0L);
        while (rows.MoveNext())
        {
            var row = rows.Row;
            portion.Add(
                new RowImage(name, new RecordKey(rows.Key.Span.ToArray()), row with { Value = row.Value with { Values = row.Value.Values.ToArray() } }));
            if ((bytes += row.Value.Values.Length) < MostBytes && portion.Count < MostRows) continue;
            yield return portion;
            (portion, bytes) = ([], 0);
        }

        yield return portion;
    }

    /// <summary>Replaces the rows of a table for which the function gives another one. Each step does a portion.</summary>
    public IEnumerable<int> Rewrite(TableName table, Func<RowImage, Row?> change)
    {
        foreach (var portion in Rows(table))
        {
            Add(new CommitRequest.PutRows([.. from old in portion let row = change(old) where !ReferenceEquals(row, old.Row) select old with { Row = row }]));
            yield return portion.Count;
        }
    }

    /// <summary>Copies the contents to which records of another replica refer, unless they are here.</summary>
    public void TakeBlobs(Replica from, IEnumerable<EncodedRecord> records)
    {
        if (!from.Engine.Counts.HasBlobs) return;
        using var theirs = from.Engine.OpenView(moment);
        using var own = Engine.OpenView(moment);
        foreach (var file in records.SelectMany(record => BlobValue.Files(record) ?? []).Distinct().Where(file => own.ReadBlob(file, 0) is null))
            foreach (var piece in theirs.ReadPieces(file))
                Add(CommitRequest.LooseBlob.Restored(piece), rows: 1);
    }

    public void Dispose() => engine.Dispose();
}
