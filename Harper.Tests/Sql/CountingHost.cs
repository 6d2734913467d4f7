using System.Buffers;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Sql;
using Harper.Core.Identity;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Search;
using Harper.Core.Sql;
using Harper.Core.Sql.Sharing;
using Harper.Host.Sql;
using Harper.Tests.Support;

namespace Harper.Tests.Sql;

/// <summary>Runs a SELECT, and counts the records that its searches give.</summary>
internal sealed class CountingHost(ISqlHost inner) : ISqlHost
{
    private long _records, _searches;

    public IQueryScope Scope => inner.Scope;

    public IShapes Shapes => inner.Shapes;

    public DateTimeOffset Now => inner.Now;

    public long StepBytes { get; init; } = inner.StepBytes;

    public MemoryLease Memory => inner.Memory;

    public static Task<(string Answer, long Records)> RunAsync(SqlNode node, string sql) => RunAsync(node, sql, host => host._records);

    public static Task<(string Answer, long Searches)> SearchesAsync(SqlNode node, string sql) => RunAsync(node, sql, host => host._searches);

    /// <summary>Gives the whole answer in place of its first value.</summary>
    public static Task<(string Answer, long Records)> AnswerAsync(DataAccess data, Caller caller, string sql, long? stepBytes = null) =>
        AnswerAsync(data, caller, sql, Path.GetTempPath(), host => host._records, stepBytes);

    private static async Task<(string, long)> RunAsync(SqlNode node, string sql, Func<CountingHost, long> count)
    {
        var data = new DataAccess(node.Node.Databases, new OperationSettings { ReadDeadline = Wait.Deadline }, null);
        var (answer, counted) = await AnswerAsync(data, OperationNode.Admin, sql, node.Scratch, count);
        return (JsonElement.Parse(answer)[0].EnumerateObject().First().Value.ToString(), counted);
    }

    private static async Task<(string, long)> AnswerAsync(
        DataAccess data, Caller caller, string sql, string scratch, Func<CountingHost, long> count, long? stepBytes = null)
    {
        using var host = new SqlHost(data.Open(caller), new SqlSettings(data.Settings, scratch, new PlaneShapes(), TimeProvider.System));
        var (counting, answer) = (new CountingHost(host) { StepBytes = stepBytes ?? host.StepBytes }, new ArrayBufferWriter<byte>());
        var statement = SqlStatement.Parse(OperationFields.ParseObject(JsonSerializer.SerializeToUtf8Bytes(new { sql })), data.Memory);
        await using (var json = new Utf8JsonWriter(answer)) await statement.Read(counting)(json, () => ValueTask.CompletedTask);
        return (System.Text.Encoding.UTF8.GetString(answer.WrittenSpan), count(counting));
    }

    IShareReader? ISqlHost.SharesOf(DatabaseName database, TableName table, SearchQuery query) => inner.SharesOf(database, table, query);

    public double NextRandom() => inner.NextRandom();

    public async IAsyncEnumerable<VisibleRecord> SearchAsync(DatabaseName database, TableName table, SearchQuery query)
    {
        _searches++;
        await foreach (var record in inner.SearchAsync(database, table, query))
        {
            _records++;
            yield return record;
        }
    }

    public VisibleRecord WithTexts(DatabaseName database, TableName table, in VisibleRecord record) => inner.WithTexts(database, table, record);

    public void CheckDeadline() => inner.CheckDeadline();

    public ValueTask PauseIfDueAsync() => inner.PauseIfDueAsync();

    public long WriteScratch(ReadOnlySpan<byte> bytes) => inner.WriteScratch(bytes);

    public void ReadScratch(long offset, Span<byte> into) => inner.ReadScratch(offset, into);
}
