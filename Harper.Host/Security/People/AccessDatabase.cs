using System.Diagnostics;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Permissions;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Schema;
using Harper.Core.SignIn;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Host.Security.People;

/// <summary>
/// The database of people, their sessions, and the keys of links to files. Each table is made when it is first written, and replicates like any other
/// (ADR 33). Safe for any thread.
/// </summary>
internal sealed class AccessDatabase(IDatabaseDirectory databases)
{
    /// <summary>Agreed, so that a name is given once in the whole cluster.</summary>
    public static readonly TableSpec Persons =
        Table(Person.Table.Value, ("created", "Float"), ("password", "String"), ("changed", "Float"), ("keptSession", "String")) with { IsAgreed = true };

    /// <summary>Agreed too, since a row is written in one transaction with its person.</summary>
    public static readonly TableSpec SignUps = Table("sign_up", ("created", "Float")) with { IsAgreed = true };

    /// <summary>Ordinary, so that people can sign in at a node that is cut off.</summary>
    public static readonly TableSpec Sessions = Table("session", ("changed", "Float"), ("ends", "Float"));

    /// <summary>Separate from <see cref="Persons"/>, whose rows release 0.3.0 rewrites without the attributes that it does not know.</summary>
    public static readonly TableSpec Roles = Table("person_role", ("role", "String")) with { IsAgreed = true };

    public static readonly TableSpec Defaults = Table("default_setting", ("enabled", "Boolean"));

    public static readonly TableSpec LinkKeys = Table("link_key", ("secret", "String"));

    /// <summary>How long a request waits for what another node has written.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(50);

    /// <summary>Set once, while the node is put together.</summary>
    public DataAccess Data { get; set; } = null!;

    /// <summary>Null: no node has needed it yet, or it does not replicate to this one.</summary>
    public IDatabaseHandle? Handle => databases.Find(DatabaseName.Access);

    /// <summary>Another object after each commit.</summary>
    public object? Version => Handle?.Engine.Counts;

    /// <summary>Whether the node has no peers and can read all that it has, so that waiting brings no row.</summary>
    public bool IsAlone => Data.Writes.IsAlone() && databases.WhyClosed(DatabaseName.Access) is null;

    public static byte[] JsonOf<T>(T row) => JsonSerializer.SerializeToUtf8Bytes(row, JsonSerializerOptions.Web);

    public bool Has(TableSpec table) => Handle?.Engine.Catalog.Find(table.Name) is not null;

    public T? Find<T>(TableSpec table, string id) where T : class => Read<T>(table, id).Row;

    /// <summary>A row with the condition that it is still so.</summary>
    public (T? Row, WriteCondition Unchanged) Read<T>(TableSpec table, string id) where T : class
    {
        using var view = OpenView();
        return view?.Catalog.Find(table.Name) is { } found && view.TryRead(found, KeyCodec.FromText(id), out var record)
            ? (Parse<T>(record), WriteCondition.AsRead(RecordTag.Of(record.Record), null))
            : (null, WriteCondition.New);
    }

    /// <summary>The rows in the order of their keys.</summary>
    /// <param name="after">Null: from the first.</param>
    public IEnumerable<T> Scan<T>(TableSpec table, string? after = null) where T : class
    {
        using var view = OpenView();
        if (view?.Catalog.Find(table.Name) is not { } found) yield break;
        using var rows = view.Scan(found, after is null ? default(RecordKey?) : KeyCodec.FromText(after));
        while (rows.MoveNext())
            if (Parse<T>(rows.Current) is { } row) yield return row;
    }

    public List<SignUp> SignUpsOf(string user)
    {
        var prefix = SessionTicket.IdOf(user, "");
        return [.. Scan<SignUp>(SignUps, prefix).TakeWhile(one => one.Id.StartsWith(prefix, StringComparison.Ordinal))];
    }

    public bool IsContested(Person person) => SignUp.IsContested(person, SignUpsOf(person.Id));

    /// <summary>
    /// Rules out contested names without reading a row. Each person is committed with one sign-up, so a contested name leaves more
    /// sign-ups than people. Only a copy in progress delivers the two tables separately.
    /// </summary>
    public bool MayHaveContestedNames()
    {
        if (Handle?.Engine is not { Positions.Copy: null } engine) return true;
        var rows = engine.Counts.Rows;
        return !rows.TryGetValue(Persons.Name, out var people) || !rows.TryGetValue(SignUps.Name, out var signUps) || people != signUps;
    }

    /// <summary>Commits what <paramref name="write"/> adds to a session, as one transaction.</summary>
    public Task<Stamp> WriteAsync(TableSpec table, Action<DataSession, TableAccess> write, CancellationToken cancellation) =>
        WriteAsync([table], (session, opened) => write(session, opened[0]), cancellation);

    /// <summary>The same for several tables.</summary>
    public async Task<Stamp> WriteAsync(TableSpec[] tables, Action<DataSession, TableAccess[]> write, CancellationToken cancellation)
    {
        if (!Array.TrueForAll(tables, Has))
        {
            var (database, _) = await databases.CreateAsync(DatabaseName.Access).ConfigureAwait(false);
            var making = new CommitRequest.Schema([.. tables.Select(table => new SchemaEdit.EnsureTable(table, Declared: true))]);
            await database.CommitOrThrowAsync<CommitResult.SchemaChanged>(making).ConfigureAwait(false);
        }

        using var session = Data.Open(Authentication.Local);
        write(session, Array.ConvertAll(tables, table => session.Table(DatabaseName.Access, table.Name, Grants.All)));
        return (await session.CommitAsync(default, cancellation).ConfigureAwait(false))[DatabaseName.Access].Result.Stamp;
    }

    /// <summary>False: it has not come true within <see cref="Patience"/>.</summary>
    public async ValueTask<bool> WaitUntilAsync(Func<bool> isReached, CancellationToken cancellation)
    {
        for (var began = Stopwatch.GetTimestamp(); !isReached();)
        {
            var left = Patience - Stopwatch.GetElapsedTime(began);
            if (left <= TimeSpan.Zero) return false;
            if (Handle is { } database) return await database.WaitUntilAsync(isReached, left, cancellation).ConfigureAwait(false);
            await Task.Delay(BetweenLooks, cancellation).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Null: the row was damaged by hand.</summary>
    private static T? Parse<T>(in VisibleRecord record) where T : class
    {
        try
        {
            return RecordJson.Read(record.Record).Deserialize<T>(JsonSerializerOptions.Web);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static TableSpec Table(string name, params (string Name, string Type)[] attributes) => new(new TableName(name), "id",
    [
        new AttributeDefinition(0, "id", "ID", IsPrimaryKey: true, Nullable: false),
        .. attributes.Select((attribute, at) => new AttributeDefinition(at + 1, attribute.Name, attribute.Type)),
    ])
    {
        SchemaDefined = true,
    };

    /// <summary>A lost row would give a person the default role, and a restored one would revive a session that has ended.</summary>
    private IReadView? OpenView() => Handle is { } database && database.Replica().LacksAsSource is MissingCause.Repair or MissingCause.Restore
        ? database.OpenClientView()
        : Handle?.OpenView();
}
