using System.Text.Encodings.Web;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Schema;
using Harper.Actors.Operations.Sql;
using Harper.Core.Operations;
using Harper.Host.Schema;
using Harper.Host.Sql;
using Harper.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Harper.Tests.Sql;

/// <summary>SQL over databases in memory.</summary>
internal sealed class SqlNode : IDisposable
{
    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("harper-sql-");

    public SqlNode(OperationSettings? settings = null, long? stepBytes = null)
    {
        var sql = new SqlSettings(settings ?? new OperationSettings(), Scratch, new PlaneShapes(), TimeProvider.System);
        Node = new OperationNode(settings: sql.Operations, more: (databases, writes) =>
            [new SqlOperation(new DataAccess(databases, sql.Operations, writes, new ComputedExpressions()), sql with { StepBytes = stepBytes ?? sql.StepBytes })]);
    }

    public OperationNode Node { get; }

    public string Scratch => Path.Combine(_folder.FullName, "scratch");

    public async Task DeclareAsync(string schema)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.CreateSubdirectory("components/app").FullName, "schema.graphql"), schema);
        await new ComponentSchemas(new GraphQlSchemaReader(), Node.Databases, NullLogger<ComponentSchemas>.Instance)
            .ApplyAsync(Path.Combine(_folder.FullName, "components"), TestContext.Current.CancellationToken);
    }

    /// <summary>Creates the table unless it was declared.</summary>
    public async Task FillAsync(string table, string records)
    {
        await Node.CallAsync($$"""{"operation":"create_table","table":"{{table}}","primary_key":"id"}""");
        await Node.DoAsync($$"""{"operation":"insert","table":"{{table}}","records":{{records}}}""");
    }

    public async Task<Answered> CallAsync(string sql, string parameters = "null", Caller? caller = null)
    {
        try
        {
            return await Node.CallAsync($$"""{"operation":"sql","sql":{{JsonSerializer.Serialize(sql)}},"parameters":{{parameters}}}""", caller);
        }
        catch (OperationError error)
        {
            // The HTTP carrier answers so for an error that comes while rows are read.
            return new Answered(error.Status, JsonSerializer.SerializeToNode(new { error = error.Message }), null);
        }
    }

    /// <summary>The values of the answer in JSON, with commas between columns and semicolons between rows; for a write its message.</summary>
    public async Task<string> RunAsync(string sql, string parameters = "null", Caller? caller = null)
    {
        var answer = await CallAsync(sql, parameters, caller);
        Assert.True(answer.Status == 200, $"{sql} answered {answer.Status} {answer.Body}");
        return answer.Body!.GetValueKind() == JsonValueKind.Object ? answer.Body["message"]!.ToString()
            : string.Join(';', answer.Body.AsArray().Select(row => string.Join(',', row!.AsObject().Select(column => column.Value?.ToJsonString(Plain) ?? "null")))).Replace('"', '\'');
    }

    public void Dispose()
    {
        Node.Dispose();
        _folder.Delete(recursive: true);
    }
}
