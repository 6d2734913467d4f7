using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Actors.Users;
using Harper.Core.Identity;
using Harper.Core.Permissions;
using Harper.Core.Records;
using Harper.Core.Time;

namespace Harper.Host.Security.Sharing;

/// <summary>The users as one call with <c>replicated: true</c> changes them: each write is stored together with the change that other nodes get.</summary>
internal sealed class SharingUserStore(IUserStore users, SharedAccountTable table, OperationCall call, NodeName self, IClock clock) : IUserStore
{
    /// <summary>Null: the call has changed nothing.</summary>
    public SharedAccount? Changed { get; private set; }

    private bool Adds => call.Operation is "add_user" or "add_role" or "create_api_key";

    public UserAccount? Find(string username) => users.Find(username);

    public IReadOnlyList<UserAccount> List() => users.List();

    public UserRole? FindRole(string id) => users.FindRole(id);

    public IReadOnlyList<UserRole> ListRoles() => users.ListRoles();

    public Task<string> HashPasswordAsync(string password, CancellationToken cancellation = default) => users.HashPasswordAsync(password, cancellation);

    public ValueTask<bool> VerifyAsync(UserAccount? account, string password, CancellationToken cancellation = default) =>
        users.VerifyAsync(account, password, cancellation);

    public Task SaveAsync(UserAccount account, CancellationToken cancellation = default) => table.SaveAsync(
        Set(AccountKind.User, account.Username, (SharedAccount.Role, account.Role), (SharedAccount.Active, account.Active),
            (SharedAccount.Password, account.PasswordHash)),
        account);

    public Task SaveAsync(UserRole role, CancellationToken cancellation = default) =>
        table.SaveAsync(Set(AccountKind.Role, role.Id, (SharedAccount.Role, role.Name), (SharedAccount.Permission, SealedRole.Seal(role.Permission))), role);

    public async Task<bool> RemoveAsync(string username, CancellationToken cancellation = default) =>
        Find(username) is not null && await DropAsync(AccountKind.User, username).ConfigureAwait(false);

    public async Task<bool> RemoveRoleAsync(string id, CancellationToken cancellation = default) =>
        FindRole(id) is not null && await DropAsync(AccountKind.Role, id).ConfigureAwait(false);

    private async Task<bool> DropAsync(AccountKind kind, string name)
    {
        await table.RemoveAsync(Change(kind, name, (change, stamp) => change with { Dropped = stamp })).ConfigureAwait(false);
        return true;
    }

    /// <summary>Only the fields that the call names are for all nodes, so that locking a user out does not give it this node's password everywhere.</summary>
    private SharedAccount Set(AccountKind kind, string name, params (string Name, object Value)[] fields) => Change(kind, name, (change, stamp) => change with
    {
        Added = Adds ? stamp : default,
        Fields = change.Fields.AddRange(fields.Where(field => Adds || call.Fields.IsGiven(field.Name))
            .Select(field => KeyValuePair.Create(field.Name, new SharedField(stamp, JsonSerializer.SerializeToElement(field.Value))))),
    });

    /// <summary>The change is later than all that this node knows of the account, whatever its clock says.</summary>
    private SharedAccount Change(AccountKind kind, string name, Func<SharedAccount, Stamp, SharedAccount> make)
    {
        var known = table.Find(kind, name);
        var stamp = new Stamp(Math.Max(clock.NowMs, Math.BitIncrement(known.Latest.Version)), self);
        return Changed = known.Merge(make(SharedAccount.Nothing(kind, name), stamp));
    }
}
