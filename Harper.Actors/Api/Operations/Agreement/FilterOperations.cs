using Harper.Actors.Agreement;
using Harper.Actors.Data;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Consensus;

/// <summary>Tells a peer that is about to change a schema which replication filters this node knows.</summary>
internal sealed class FilterOperations(DataAccess data) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries => [new(ReplicationFilters.Operation, OperationAccess.Node, (call, _) => new(Answer(call)))];

    private OperationAnswer Answer(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var database = new DatabaseName(check.Database());
        check.Throw();
        return OperationAnswer.Json(data.Writes.Agreed!.Filters.Answer(database));
    }
}
