namespace Harper.Bench.Rows;

/// <summary>A throughput row of the main table: what is loaded, and how.</summary>
/// <param name="Name">The name of the row on the command line.</param>
internal sealed record RowSpec(string Name, string Title, bool Typed, int Batch, int Connections)
{
    /// <summary>Records per round. The original is slower and gets fewer, so that both systems take about as long.</summary>
    public required int Records { get; init; }

    public required int RecordsOfOriginal { get; init; }

    public static readonly RowSpec[] All =
    [
        new("dynamic-1000", "dynamic table, sequential keys, batches of 1,000, 4 connections", false, 1000, 4) { Records = 200_000, RecordsOfOriginal = 40_000 },
        new("dynamic-100", "dynamic table, batches of 100, 4 connections", false, 100, 4) { Records = 120_000, RecordsOfOriginal = 30_000 },
        new("typed-1000", "typed table without indexes, batches of 1,000, 4 connections", true, 1000, 4) { Records = 400_000, RecordsOfOriginal = 100_000 },
        new("single-1", "single inserts, 1 connection", false, 1, 1) { Records = 12_000, RecordsOfOriginal = 3_000 },
        new("single-4", "single inserts, 4 connections", false, 1, 4) { Records = 24_000, RecordsOfOriginal = 5_000 },
        new("random-1000", "dynamic table, random keys over 2,000,000 rows, batches of 1,000", false, 1000, 4)
        {
            Records = 100_000, RecordsOfOriginal = 30_000,
        },
    ];
}
