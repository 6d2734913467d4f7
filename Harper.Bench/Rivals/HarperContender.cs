using Harper.Bench.Load;
using Harper.Bench.Rows;
using Harper.Bench.Systems;

namespace Harper.Bench.Rivals;

/// <summary>A pair of this system or of the original, loaded over the operations API.</summary>
internal sealed class HarperContender(BenchPair pair) : IContender
{
    /// <summary>All attributes of a record but its key.</summary>
    private const int Attributes = 5;

    private bool _isAway;

    public double CpuSeconds => pair.A.Usage.CpuSeconds + (_isAway ? 0 : pair.B.Usage.CpuSeconds);

    public IContenderTable MakeTable(bool indexed) => new Table(pair, pair.MakeTable(typed: true, indexed ? Attributes : null, wide: false));

    public void StopSecond()
    {
        pair.B.Stop();
        _isAway = true;
    }

    public void StartSecond()
    {
        pair.B.Start(pair.A.Address);
        _isAway = false;
    }

    public void Dispose() => pair.Dispose();

    private sealed class Table(BenchPair pair, BenchTable table) : IContenderTable
    {
        public Func<LoadClient> Inserts(int records, int batch) =>
            LoadClient.OverHttp(pair.A.Operations, ThroughputRun.Requests(table, 0, records, batch, BenchRecords.SequentialKey));

        public Func<LoadClient> Reads(IReadOnlyList<string> keys) =>
            LoadClient.OverHttp(pair.A.Operations, [.. keys.Select(key => RawConnection.Request(table.Read([key])))]);

        public RowClient Watch(IReadOnlyList<string> keys) => RowClient.OverHttp(pair.B.Operations, table, keys);

        public void WaitFor(string key) => pair.WaitForLast(table, key);

        public void Verify(int records) => pair.Verify(table, records);
    }
}
