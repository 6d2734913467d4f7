using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.SignIn;

namespace Harper.Actors.Data;

/// <summary>Finds the database or table that an operation names, or fails with the original's message.</summary>
internal static class DatabaseLookup
{
    /// <param name="status">The status when the database or table is missing: 400 for writes of records, 404 elsewhere.</param>
    public static IDatabaseHandle Require(this IDatabaseDirectory databases, DatabaseName name, int status) =>
        databases.Find(name) ?? throw databases.NoDatabase(name, status);

    public static OperationError NoDatabase(this IDatabaseDirectory databases, DatabaseName name, int status)
    {
        if (databases.WhyClosed(name) is { } reason) return new OperationError(503, $"Database '{name}' is closed: {reason}") { RetryAfterSeconds = 5 };
        return databases.IsJoining() ? ReplicaErrors.Joining() : new OperationError(status, $"database '{name}' does not exist");
    }

    /// <summary>Refuses an answer that would omit a closed database.</summary>
    public static void RequireOpen(this IDatabaseDirectory databases, Func<DatabaseName, bool> isNeeded)
    {
        foreach (var name in databases.Closed.Where(isNeeded)) databases.Require(name, 404);
    }

    public static TableDefinition Require(this IDatabaseHandle database, TableName table, int status) =>
        database.Engine.Catalog.Find(table) ?? throw database.NoTable(table, status);

    /// <summary>An incomplete replica may not have received the table yet.</summary>
    public static OperationError NoTable(this IDatabaseHandle database, TableName table, int status) => database.Replica().Allows(ReplicaUse.Copy)
        ? new OperationError(status, $"Table '{database.Name}.{table}' does not exist")
        : ReplicaErrors.Unavailable(database.Name, database.Engine.Positions);

    /// <summary>For a caller that reports a missing database or table in its own words.</summary>
    /// <exception cref="OperationError">503: the name may exist, although this node does not have it.</exception>
    public static void ConfirmAbsence(this IDatabaseDirectory databases, string database, string? table)
    {
        var name = new DatabaseName(database);
        var error = table is not null && databases.Find(name) is { } open ? open.NoTable(new TableName(table), 404) : databases.NoDatabase(name, 404);
        if (error.Status == 503) throw error;
    }

    public static void RefuseSystem(DatabaseName database)
    {
        if (database.IsSystem) throw new OperationError(403, SystemIsInternal);
    }

    /// <summary>Refuses a change of the tables that say who is let in.</summary>
    public static void RefuseOwnSchema(DatabaseName database)
    {
        RefuseSystem(database);
        if (database == DatabaseName.Access) throw new OperationError(403, Person.NamesStay);
    }

    public const string SystemIsInternal =
        "The 'system' database, tables and records are used internally by HarperDB and cannot be updated or removed.";

    /// <summary>Commits a request, and turns a rejection into the error that the caller reads.</summary>
    public static async Task<TResult> CommitOrThrowAsync<TResult>(this IDatabaseHandle database, CommitRequest request)
        where TResult : CommitResult => OrThrow<TResult>(await database.CommitAsync(request).ConfigureAwait(false));

    public static TResult OrThrow<TResult>(CommitResult result) where TResult : CommitResult => result switch
    {
        TResult expected => expected,
        CommitResult.Rejected rejected => throw WriteResult.ErrorOf(rejected),
        _ => throw new InvalidOperationException($"The commit answered {result.GetType().Name} instead of {typeof(TResult).Name}."),
    };
}
