using System.Runtime.CompilerServices;
using System.Text.Json;
using GraphQL;
using GraphQL.Execution;
using GraphQL.Types;
using GraphQL.Validation;
using GraphQL.Validation.Rules;
using GraphQLParser.AST;
using GraphQLParser.Exceptions;
using Harper.Actors.Resources;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Permissions;

namespace Harper.Host.GraphQl;

/// <summary>Runs queries with GraphQL.NET, each against the schema of its caller's role.</summary>
internal sealed class GraphQlRuns(ResourceDirectory resources, MemoryBudget memory)
{
    private static readonly IValidationRule[] Rules =
    [
        .. DocumentValidator.CoreRules.Where(rule => rule is not (ScalarLeafs or FieldsOnCorrectType or OverlappingFieldsCanBeMerged)),
        new FieldRule(), new ErrorLimit(),
    ];

    private readonly DocumentExecuter _executer = new(new GraphQLDocumentBuilder(), new DocumentValidator(), new BoundedExecution(), []);

    /// <summary>The directory makes its list anew whenever a table or a class changes, so the list itself tells whether a schema is current.</summary>
    private readonly ConditionalWeakTable<object, ConditionalWeakTable<RolePermission, ISchema>> _schemas = [];

    /// <summary>Writes the answer. False: the query was refused before it ran, and the answer has only errors.</summary>
    /// <exception cref="OperationError">405: a mutation was sent with GET. 413: the answer is too large.</exception>
    public async Task<bool> RunAsync(GraphQlRequest request, ResourceRequest asking, Utf8JsonWriter json, CancellationToken cancellation)
    {
        using var lease = new MemoryLease(memory);
        ExecutionResult result;
        try
        {
            var document = QueryLimits.Parse(request.Query);
            RefuseWrites(document, request.OperationName, asking.Method);
            var (all, role) = (resources.All, asking.Data.Caller.Sight);
            var schema = _schemas.GetOrCreateValue(all).GetValue(role, _ => RoleSchema.Of(all.Values, asking.Data));
            if (request.Query.Contains("Any", StringComparison.Ordinal)) new UntypedQuery(document).GiveTypes(schema);
            result = await _executer.ExecuteAsync(new ExecutionOptions
            {
                Schema = schema,
                Query = request.Query,
                Document = document,
                OperationName = request.OperationName,
                Variables = new Inputs(request.Variables),
                ValidationRules = Rules,
                UserContext = new QueryRun(asking, lease),
                ThrowOnUnhandledException = true,
                CancellationToken = cancellation,
            }).ConfigureAwait(false);
        }
        catch (GraphQLParserException error)
        {
            var refusal = new ExecutionError($"The query cannot be read: {error.Description}");
            refusal.AddLocation(error.Location);
            result = new ExecutionResult { Errors = [refusal] };
        }
        catch (ExecutionError error)
        {
            result = new ExecutionResult { Errors = [error] };
        }
        ResultWriter.Write(result, json);
        return result.Executed;
    }

    private static void RefuseWrites(GraphQLDocument document, string? name, string method)
    {
        var operations = document.Definitions.OfType<GraphQLOperationDefinition>().Where(one => name is null || one.Name?.StringValue == name).ToList();
        if (operations is not [{ Operation: not OperationType.Query and var kind }]) return;
        var refusal = kind == OperationType.Mutation ? "A mutation is not served: write with REST" : "A subscription is not served: subscribe with REST";
        throw method == "GET" ? new OperationError(405, refusal) : new ExecutionError(refusal);
    }
}
