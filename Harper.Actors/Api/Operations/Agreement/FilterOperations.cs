using System.Text.Json;
using Harper.Actors.Agreement;
using Harper.Actors.Data;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Records;

namespace Harper.Actors.Operations.Consensus;

/// <summary>Answers a peer that is about to change a schema.</summary>
internal sealed class FilterOperations(DataAccess data) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries =>
    [
        new(ReplicationFilters.Operation, OperationAccess.Node, (call, _) => new(Answer(call))),
        new(ReplicaBarrier.Operation, OperationAccess.Node, AwaitCommitAsync),
        new(LocalSequences.Operation, OperationAccess.Node, ReserveSequencesAsync),
    ];

    private async ValueTask<OperationAnswer> AwaitCommitAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var database = new DatabaseName(check.Database());
        check.Throw();
        if (call.Fields.Text("origin") is not { } origin || call.Fields.Element("version") is not { ValueKind: JsonValueKind.Number } version)
            throw OperationError.Bad("'origin' and 'version' are required");
        var commit = new Stamp(version.GetDouble(), new NodeName(origin));
        var written = await data.Writes.Agreed!.Barrier.AnswerAsync(database, commit, cancellation).ConfigureAwait(false);
        return OperationAnswer.Json(JsonSerializer.SerializeToElement(new { written }));
    }

    private async ValueTask<OperationAnswer> ReserveSequencesAsync(OperationCall call, CancellationToken cancellation)
    {
        var answer = await AwaitCommitAsync(call, cancellation).ConfigureAwait(false);
        if (data.Databases.Find(new DatabaseName(new FieldCheck(call.Fields).Database())) is { } database)
            await data.Writes.Agreed!.Sequences.RefillAsync(database, cancellation).ConfigureAwait(false);
        return answer;
    }

    private OperationAnswer Answer(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var database = new DatabaseName(check.Database());
        check.Throw();
        return OperationAnswer.Json(data.Writes.Agreed!.Filters.Answer(database));
    }
}
