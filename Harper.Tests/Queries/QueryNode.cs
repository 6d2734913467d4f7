using System.Buffers;
using System.Text;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Permissions;
using Harper.Actors.Operations.Search;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Host.Schema;
using Harper.Tests.Sql;
using Harper.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Harper.Tests.Queries;

/// <summary>
/// Asks tables in memory by URL, by JSON query, by operation and by SQL. JSON is written with single quotes. A refusal is answered as its status and message.
/// </summary>
internal sealed class QueryNode : IDisposable
{
    private readonly OperationDispatcher _searches;

    public QueryNode(OperationSettings? settings = null)
    {
        settings ??= new OperationSettings();
        Sql = new SqlNode(settings);
        Data = new DataAccess(Sql.Node.Databases, settings, null, new ComputedExpressions());
        _searches = new OperationDispatcher(
            new OperationCatalog([new SearchOperations(Data)]), new RolePermissions(Sql.Node.Databases, users: null), null, settings,
            NullLogger<OperationDispatcher>.Instance);
    }

    public SqlNode Sql { get; }

    public DataAccess Data { get; }

    public Task FillAsync(string table, string records) => Sql.FillAsync(table, records.Replace('\'', '"'));

    public Task<string> UrlAsync(string table, string query) => FindAsync(table, () => UrlQueryParser.Parse(query), TestContext.Current.CancellationToken);

    public Task<string> QueryAsync(string table, string query) =>
        FindAsync(table, () => JsonQueryReader.Read(JsonElement.Parse(query.Replace('\'', '"'))), TestContext.Current.CancellationToken);

    /// <summary>The keys that <c>search_by_conditions</c> finds, with blanks between them.</summary>
    public async Task<string> SearchAsync(string table, string members)
    {
        var answer = await CallAsync($"'operation':'search_by_conditions','table':'{table}','get_attributes':['id'],{members}");
        return answer[0] != '[' ? answer : string.Join(' ', JsonElement.Parse(answer.Replace('\'', '"')).EnumerateArray().Select(row => row.GetProperty("id")));
    }

    public async Task<string> CallAsync(string members, Caller? caller = null)
    {
        var cancellation = TestContext.Current.CancellationToken;
        try
        {
            var body = Encoding.UTF8.GetBytes($"{{{members.Replace('\'', '"')}}}");
            var answer = await _searches.RunAsync(body, caller ?? OperationNode.Admin, CallOrigin.Http, cancellation);
            using var stream = new MemoryStream();
            await using (var json = new Utf8JsonWriter(stream)) await answer.WriteToAsync(json, cancellation);
            return answer.Status == 200
                ? Encoding.UTF8.GetString(stream.ToArray()).Replace('"', '\'')
                : $"{answer.Status} {JsonElement.Parse(stream.ToArray()).GetProperty("error")}";
        }
        catch (OperationError error)
        {
            return $"{error.Status} {error.Message}";
        }
    }

    /// <summary>The selected parts of the records, or else their keys, with blanks between them.</summary>
    public async Task<string> FindAsync(string table, Func<RecordQuery> read, CancellationToken cancellation)
    {
        try
        {
            using var session = Data.Open(OperationNode.Admin);
            var (access, query) = (session.Table(DatabaseName.Data, new TableName(table), Grants.Read), read());
            var search = new QueryBinding(access.DatabaseName, access.Definition, session).Bind(query);
            var select = query.Select ?? new Selection([new SelectedAttribute("id")], SelectionForm.Value);
            var writer = new SelectionWriter(select, access.DatabaseName, access.Definition, null, session);
            using var records = session.Search(access, search, cancellation);
            var written = new ArrayBufferWriter<byte>();
            using (var json = new Utf8JsonWriter(written))
            {
                json.WriteStartArray();
                while (await records.MoveNextAsync()) writer.Write(records.Current, json);
                json.WriteEndArray();
            }

            return string.Join(' ', JsonElement.Parse(written.WrittenSpan).EnumerateArray()).Replace('"', '\'');
        }
        catch (OperationError error)
        {
            return $"{error.Status} {error.Message}";
        }
    }

    public void Dispose() => Sql.Dispose();
}
