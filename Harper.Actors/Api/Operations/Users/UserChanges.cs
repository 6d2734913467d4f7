using Harper.Actors.Users;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.Users;

/// <summary>
/// Runs changes of users and roles one after the other, because each reads before it writes. It also makes sure that one super_user who can log in is left.
/// (The original lets the last one be removed, and then it has no administrator.)
/// </summary>
public sealed class UserChanges : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _one = new(1);

    public void Dispose() => _one.Dispose();

    public async Task<OperationAnswer> RunAsync(Func<Task<OperationAnswer>> change, CancellationToken cancellation)
    {
        if (!await _one.WaitAsync(Patience, cancellation).ConfigureAwait(false))
            throw new OperationError(503, "Another change of users takes too long, try again") { RetryAfterSeconds = 5 };
        try
        {
            return await change().ConfigureAwait(false);
        }
        finally
        {
            _one.Release();
        }
    }

    /// <param name="leaves">Selects the accounts that would no longer be active super_users.</param>
    /// <exception cref="OperationError">409: no other active super_user would be left.</exception>
    public void RequireAnotherSuperUser(IUserStore users, Func<UserAccount, bool> leaves, string what)
    {
        bool IsSuperUser(UserAccount account) => account is { Active: true, IsKey: false } && users.FindRole(account.Role)?.IsSuperUser is true;
        var supers = users.List().Where(IsSuperUser).ToList();
        if (supers.Any(leaves) && supers.All(leaves))
            throw new OperationError(409, $"Cannot {what}: no active user with a 'super_user' role would be left. Add another one first");
    }
}
