using System.Collections.Concurrent;
using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Actors.Users;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Time;
using Harper.Core.Transactions;

namespace Harper.Host.Security;

/// <summary>
/// Stores users and roles as rows of <c>system.hdb_user</c> and <c>system.hdb_role</c>. It remembers the rows that it read only until the next commit to
/// that database, so a change holds from the next request on, however it was made (R-OPS-12).
/// </summary>
internal sealed class UserStore(IDatabaseDirectory databases, PasswordVerifier verifier, IClock clock) : IUserStore
{
    public static readonly TableName Users = new("hdb_user");
    public static readonly TableName Roles = new("hdb_role");

    private volatile ReadRows _read = new(new object());

    /// <summary>Another object after each commit that may have changed a user or a role, before that commit is answered.</summary>
    public object Version => Database.Engine.Counts;

    /// <summary>Whether <see cref="Version"/> is still this one. False while the node stops.</summary>
    public bool IsAt(object version) => ReferenceEquals(databases.Find(DatabaseName.System)?.Engine.Counts, version);

    private ReadRows Read => (_read, Version) is var (read, version) && ReferenceEquals(read.Version, version) ? read : _read = new ReadRows(version);

    private IDatabaseHandle Database => databases.Find(DatabaseName.System) ?? throw new OperationError(503, "The node is starting or stopping");

    /// <summary>Creates the tables and the two standard roles if they are missing and, on a first start, the first administrator (R-USR-08).</summary>
    /// <exception cref="HostStartException">There is no user yet, and no administrator is given.</exception>
    /// <param name="hashing">The hash of the password, if it is already being computed.</param>
    /// <param name="mayStayEmpty">The node needs no user, because the program that it runs in can add some.</param>
    public async Task EnsureAsync(string? username, string? password, Task<string>? hashing = null, bool mayStayEmpty = false)
    {
        if (Database.Engine.Catalog.Find(Users) is null || Database.Engine.Catalog.Find(Roles) is null)
            Check(await Database.CommitAsync(new CommitRequest.Schema([
                new SchemaEdit.EnsureTable(Table(Users, "username"), Declared: true), new SchemaEdit.EnsureTable(Table(Roles, "id"), Declared: true),
            ])).ConfigureAwait(false));
        if (FindRole(UserRole.SuperUserId) is null) await SaveAsync(Role(UserRole.SuperUserId, """{"super_user": true}""")).ConfigureAwait(false);
        if (FindRole(UserRole.ClusterUserId) is null) await SaveAsync(Role(UserRole.ClusterUserId, """{"cluster_user": true}""")).ConfigureAwait(false);
        if (mayStayEmpty || List().Count > 0) return;
        if (username is null || password is null) throw NoAdministrator();
        if (NameKey.Of(username) is null)
            throw new HostStartException($"HDB_ADMIN_USERNAME is longer than the {RecordKey.MaxBytes} bytes of a key: choose a shorter name", HostStartException.NoAdministrator);
        var hash = await (hashing ?? verifier.HashAsync(password, CancellationToken.None)).ConfigureAwait(false);
        await SaveAsync(new UserAccount(username, UserRole.SuperUserId, true, hash)).ConfigureAwait(false);
        verifier.Remember(hash, password);
    }

    public static HostStartException NoAdministrator() => new(
        "this node has no users yet: set HDB_ADMIN_USERNAME and HDB_ADMIN_PASSWORD for the first start, they become its first administrator",
        HostStartException.NoAdministrator);

    public UserAccount? Find(string username) => Find(Read.Accounts, Users, username, UserRows.ReadUser);

    public IReadOnlyList<UserAccount> List() => Scan(Users, UserRows.ReadUser);

    public UserRole? FindRole(string id) => Find(Read.Roles, Roles, id, UserRows.ReadRole);

    public IReadOnlyList<UserRole> ListRoles() => Scan(Roles, UserRows.ReadRole);

    public Task SaveAsync(UserAccount account, CancellationToken cancellation = default) =>
        WriteAsync(new LocalWrite(Users, KeyCodec.FromText(account.Username), WriteMode.Put, UserRows.Write(account, clock.NowMs)));

    public Task SaveAsync(UserRole role, CancellationToken cancellation = default) =>
        WriteAsync(new LocalWrite(Roles, KeyCodec.FromText(role.Id), WriteMode.Put, UserRows.Write(role, clock.NowMs)));

    public Task<bool> RemoveAsync(string username, CancellationToken cancellation = default) => RemoveAsync(Users, username);

    public Task<bool> RemoveRoleAsync(string id, CancellationToken cancellation = default) => RemoveAsync(Roles, id);

    public Task<string> HashPasswordAsync(string password, CancellationToken cancellation = default) => verifier.HashAsync(password, cancellation);

    public async ValueTask<bool> VerifyAsync(UserAccount? account, string password, CancellationToken cancellation = default)
    {
        if (!await verifier.VerifyAsync(account is { IsKey: false } ? account.PasswordHash : null, password, cancellation).ConfigureAwait(false)) return false;
        if (verifier.IsOutdated(account!.PasswordHash)) await UpgradeAsync(account, password, cancellation).ConfigureAwait(false);
        return true;
    }

    /// <summary>
    /// Replaces an outdated hash, which is possible only now, while the password is known. Does nothing if the stored hash has changed meanwhile. A node that
    /// is too busy replaces it at the next log-in.
    /// </summary>
    private async Task UpgradeAsync(UserAccount account, string password, CancellationToken cancellation)
    {
        try
        {
            var hash = await verifier.HashAsync(password, cancellation).ConfigureAwait(false);
            if (Find(account.Username) is { } now && now.PasswordHash == account.PasswordHash)
                await SaveAsync(now with { PasswordHash = hash }, cancellation).ConfigureAwait(false);
        }
        catch (OperationError)
        {
            // The node is busy.
        }
    }

    private T? Find<T>(ConcurrentDictionary<string, T> known, TableName name, string key, Func<VisibleRecord, T?> read) where T : class
    {
        if (known.TryGetValue(key, out var found)) return found;
        if (NameKey.Of(key) is not { } row) return null;
        using var view = Database.OpenView();
        return view.Catalog.Find(name) is { } table && view.TryRead(table, row, out var record) && read(record) is { } stored ? known[key] = stored : null;
    }

    private List<T> Scan<T>(TableName name, Func<VisibleRecord, T?> read)
    {
        using var view = Database.OpenView();
        if (view.Catalog.Find(name) is not { } table) return [];
        var found = new List<T>();
        using var cursor = view.Scan(table);
        while (cursor.MoveNext())
            if (read(cursor.Current) is { } item) found.Add(item);
        return found;
    }

    private async Task<bool> RemoveAsync(TableName table, string key) =>
        NameKey.Of(key) is { } row && (await WriteAsync(new LocalWrite(table, row, WriteMode.Delete, default)).ConfigureAwait(false)).Done[0];

    private async Task<CommitResult.Written> WriteAsync(LocalWrite write) =>
        (CommitResult.Written)Check(await Database.CommitAsync(new CommitRequest.Local([write], null) { Bytes = write.Value.Values.Length + 64 }).ConfigureAwait(false));

    private static CommitResult Check(CommitResult result) =>
        result is CommitResult.Rejected rejected ? throw new OperationError(503, rejected.Message) { RetryAfterSeconds = 1 } : result;

    private static TableSpec Table(TableName name, string key) =>
        new(name, key, [new AttributeDefinition(0, key, IsPrimaryKey: true, Nullable: false)]) { Replicate = false };

    private static UserRole Role(string id, string permission)
    {
        using var json = JsonDocument.Parse(permission);
        return new UserRole(id, id, json.RootElement.Clone());
    }

    private sealed record ReadRows(object Version)
    {
        public ConcurrentDictionary<string, UserAccount> Accounts { get; } = new();

        public ConcurrentDictionary<string, UserRole> Roles { get; } = new();
    }
}
