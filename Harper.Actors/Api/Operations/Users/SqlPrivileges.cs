using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Operations;
using Harper.Core.Schema;

namespace Harper.Actors.Operations.Users;

/// <summary>Revokes what SQL has given to a user or a role that is being dropped, so that the next one of its name gets nothing.</summary>
internal sealed class SqlPrivileges(DataAccess data)
{
    private const int MaxAttempts = 3;

    private static readonly TimeSpan CatchUpDeadline = TimeSpan.FromSeconds(3);

    /// <summary>The databases in which a user of this name has grants or owns objects.</summary>
    public IEnumerable<string> DatabasesNaming(string user) =>
        from database in data.Databases.All
        let schema = database.Engine.Catalog.Schema
        where !ReferenceEquals(schema, AccountReferences.WithoutUser(schema, user))
        select database.Name.Value;

    public async Task RevokeAsync(Caller caller, Func<DatabaseSchema, DatabaseSchema> revoke, CancellationToken cancellation)
    {
        var databases = data.Databases.All.Where(database => !database.Engine.Catalog.Schema.Declared.IsEmpty).ToList();
        await TryCatchUpAsync(databases, cancellation).ConfigureAwait(false);
        foreach (var database in databases) await RevokeAsync(caller, database, revoke, cancellation).ConfigureAwait(false);
    }

    private async Task RevokeAsync(
        Caller caller, IDatabaseHandle database, Func<DatabaseSchema, DatabaseSchema> revoke, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var before = database.Engine.Catalog.Schema;
            var after = revoke(before);
            if (ReferenceEquals(before, after)) return;
            var writes = data.Writes.NewList();
            foreach (var write in PendingSchema.None.With(before, after).Writes) writes.Add(write);
            try
            {
                await data.CommitAsync(caller, database, writes, default, cancellation).ConfigureAwait(false);
                return;
            }
            catch (OperationError conflict) when (conflict.Status == 412 && attempt < MaxAttempts)
            {
                await TryCatchUpAsync([database], cancellation).ConfigureAwait(false);
            }
            catch (OperationError failure)
            {
                throw new OperationError(failure.Status,
                    $"The account was not dropped, because its SQL privileges in '{database.Name}' could not be revoked. "
                    + $"Try again. To lock a user out now, use alter_user with 'active': false. Cause: {failure.Message}");
            }
        }
    }

    /// <summary>An account without SQL privileges can also be dropped while there is no quorum.</summary>
    private async Task TryCatchUpAsync(List<IDatabaseHandle> databases, CancellationToken cancellation)
    {
        if (data.Writes.Agreed is not { } cluster) return;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(CatchUpDeadline);
        await Task.WhenAll(databases.Select(database => cluster.CatchUpAsync(database, deadline.Token)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
    }
}
