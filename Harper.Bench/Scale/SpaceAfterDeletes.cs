using Harper.Bench.Measure;

namespace Harper.Bench.Scale;

/// <summary>Deletes all rows of a table. The log of transactions keeps its copy of them on both systems.</summary>
internal sealed class SpaceAfterDeletes : IScaleScenario
{
    private const int RowBytes = 1000, BatchRows = 2000;

    public string Name => "deletes";

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        var rows = Math.Max(1, size / 10);
        var random = new Random(1);
        sql.Execute("CREATE TABLE document (id bigint PRIMARY KEY, body text)");
        sql.Insert("document", 0, rows, _ => $"'{random.GetHexString(RowBytes)}'");
        meter.Target.Maintain(freesSpace: false);
        var before = FolderSize.Megabytes(meter.Target.DataFolder);
        meter.Measure($"delete, {rows:n0} rows of 1 kB", rows, DeleteAll,
            () => $"{before:n0} MiB, then {FolderSize.Megabytes(meter.Target.DataFolder):n0} MiB");
        sql.Expect(0, "SELECT count(*) FROM document");

        void DeleteAll()
        {
            for (var first = 0L; first < rows; first += BatchRows)
                sql.Execute($"DELETE FROM document WHERE id >= {first} AND id < {first + BatchRows}");
            meter.Target.Maintain();
        }
    }
}
