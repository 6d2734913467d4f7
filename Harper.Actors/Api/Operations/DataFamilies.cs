using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Data;
using Harper.Actors.Operations.Queries;
using Harper.Actors.Operations.Schema;
using Harper.Actors.Operations.Search;
using Harper.Actors.Operations.Verification;

namespace Harper.Actors.Operations;

/// <summary>Creates the families of operations on schema, data and searches. The host adds those on the cluster, users, jobs and the system.</summary>
public static class DataFamilies
{
    /// <param name="writes">The node's only instance, because it hands out the generated keys.</param>
    public static IReadOnlyList<IOperationFamily> Create(IDatabaseDirectory databases, TableWrites writes, OperationSettings settings) =>
        Create(databases, new DataAccess(databases, settings, writes));

    public static IReadOnlyList<IOperationFamily> Create(IDatabaseDirectory databases, DataAccess data) =>
    [
        new SchemaOperations(databases) { SharesAgreedTables = data.SharesAgreedTables, Data = data },
        new DataOperations(data),
        new TransactionOperation(data),
        new MessageOperations(data),
        new SearchOperations(data),
        new QueryOperations(data.Queries),
        new VerificationOperations(databases),
        new ExchangeOperations(databases),
    ];
}
