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

    /// <summary>Whether people who have signed up hold the role with this id.</summary>
    internal Func<string, bool> IsHeldByPeople { get; init; } = static _ => false;

    internal SqlPrivileges? SqlPrivileges { get; init; }

    /// <summary>Looks a lowercase password up in the list of common ones.</summary>
    internal Func<string, bool> IsCommonPassword { get; init; } = static _ => false;

    public void Dispose() => _one.Dispose();

    /// <exception cref="OperationError">409: dropping the role would lock people out.</exception>
    internal void RequireNoPeople(string role)
    {
        if (IsHeldByPeople(role))
            throw new OperationError(
                409, $"Cannot drop role {role} as people have it or get it at sign-up: use set_person_role, or change authentication.signUp.role");
    }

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
