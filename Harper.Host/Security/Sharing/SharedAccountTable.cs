using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Users;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Time;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Host.Security.Sharing;

/// <summary>
/// Stores what this node knows of the changes of users and roles for all nodes, in a table of its own that does not replicate. Each is written in one
/// transaction with the account that it changes. The table is made for the first one.
/// </summary>
internal sealed class SharedAccountTable(IDatabaseDirectory databases, IClock clock)
{
    private static readonly TableName Name = new("hdb_shared_account");

    private long _changes;

    /// <summary>Raised after each change.</summary>
    public event Action? Changed;

    public bool Exists => databases.Find(DatabaseName.System)?.Engine.Catalog.Find(Name) is not null;

    /// <summary>How many changes were stored since the start.</summary>
    public long Changes => Interlocked.Read(ref _changes);

    private IDatabaseHandle Database => databases.Require(DatabaseName.System, 503);

    public SharedAccount Find(AccountKind kind, string name)
    {
        var nothing = SharedAccount.Nothing(kind, name);
        using var view = Database.OpenView();
        return view.Catalog.Find(Name) is { } table && view.TryRead(table, KeyCodec.FromText(SharedAccountJson.KeyOf(nothing)), out var row) ? Read(row)
            : nothing;
    }

    public List<SharedAccount> List()
    {
        var found = new List<SharedAccount>();
        using var view = Database.OpenView();
        if (view.Catalog.Find(Name) is not { } table) return found;
        using var cursor = view.Scan(table);
        while (cursor.MoveNext()) found.Add(Read(cursor.Current));
        return found;
    }

    public Task SaveAsync(SharedAccount shared, UserAccount user) =>
        SaveAsync(shared, new LocalWrite(UserStore.Users, KeyCodec.FromText(user.Username), WriteMode.Put, UserRows.Write(user, clock.NowMs)));

    public Task SaveAsync(SharedAccount shared, UserRole role) =>
        SaveAsync(shared, new LocalWrite(UserStore.Roles, KeyCodec.FromText(role.Id), WriteMode.Put, UserRows.Write(role, clock.NowMs)));

    /// <summary>Stores the changes, and removes this node's account.</summary>
    public Task RemoveAsync(SharedAccount shared) => SaveAsync(
        shared, new LocalWrite(shared.Kind == AccountKind.User ? UserStore.Users : UserStore.Roles, KeyCodec.FromText(shared.Name), WriteMode.Delete, default));

    public async Task SaveAsync(SharedAccount shared, params LocalWrite[] beside)
    {
        if (!Exists)
        {
            var spec =
                new TableSpec(Name, "id", [new AttributeDefinition(0, "id", IsPrimaryKey: true, Nullable: false)]) { Replicate = false, SchemaDefined = true };
            await Database.CommitOrThrowAsync<CommitResult.SchemaChanged>(
                new CommitRequest.Schema([new SchemaEdit.EnsureTable(spec, Declared: true)])).ConfigureAwait(false);
        }

        var (key, record) = (SharedAccountJson.KeyOf(shared), new RecordBuilder(new ShapeCache(1)));
        record.SetText("id", key);
        record.SetText("changes", ReadableText(shared));
        LocalWrite[] writes = [new(Name, KeyCodec.FromText(key), WriteMode.Put, record.Build()), .. beside];
        var request = new CommitRequest.Local([.. writes], null) { Bytes = writes.Sum(write => write.Value.Values.Length + 64) };
        await Database.CommitOrThrowAsync<CommitResult.Written>(request).ConfigureAwait(false);
        Interlocked.Increment(ref _changes);
        Changed?.Invoke();
    }

    /// <summary>One row that cannot be read back would hold up the changes of all other accounts.</summary>
    private static string ReadableText(SharedAccount shared)
    {
        var text = SharedAccountJson.Write(shared).ToJsonString();
        SharedAccountJson.Read(JsonElement.Parse(text, new JsonDocumentOptions { MaxDepth = 32 }));
        return text;
    }

    private static SharedAccount Read(VisibleRecord row) =>
        SharedAccountJson.Read(JsonElement.Parse(JsonMembers.Text(RecordJson.Read(row.Record), "changes")!));
}
