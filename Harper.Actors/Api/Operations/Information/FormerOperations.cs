using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Information;

/// <summary>Operations of the original whose work this system does by itself. They check their arguments, and tell the caller how it is done here.</summary>
public sealed class FormerOperations(IDatabaseDirectory databases) : IOperationFamily
{
    private const string NoOrphans =
        "There are no orphaned blobs: the content of a blob goes with the last record that refers to it, as soon as the log no longer needs it";

    private const string NoStreams = "This system has no streams to purge: delete_transaction_logs_before trims the log of a database";

    private const string NoCatchUp = "Nodes catch up by themselves: cluster_status shows how far they are";

    public IEnumerable<OperationEntry> Entries =>
    [
        OperationEntry.Of("cleanup_orphan_blobs", OperationAccess.SuperUser, ParseDatabase, (_, _, _) => ValueTask.FromResult(OperationAnswer.Message(NoOrphans))),
        OperationEntry.Of("purge_stream", OperationAccess.SuperUser, ParseTable, (_, _, _) => throw OperationError.Bad(NoStreams)),
        new("catchup", OperationAccess.SuperUser, (_, _) => throw OperationError.Bad(NoCatchUp)),
    ];

    private DatabaseName ParseDatabase(OperationCall call)
    {
        if (call.Fields.Text("database") is not { Length: > 0 } name) throw OperationError.Bad("Must provide \"database\" name for search for orphaned blobs");
        return databases.Find(new DatabaseName(name)) is { } database ? database.Name : throw OperationError.Bad($"Unknown database '{name}'");
    }

    private static string ParseTable(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var table = check.RequiredName("table");
        check.Throw();
        return table;
    }
}
