using System.Security.Cryptography;

namespace Harper.Migrate;

/// <summary>The actions of <c>harper migrate</c>. Each can be repeated after an interruption.</summary>
internal sealed record Migration(ServerUrl From, ServerUrl To, Action<string> Print)
{
    private const string Prefix = "harper_migrate_";

    /// <summary>The advisory lock at the target for starting and ending a migration. The key is "hmigrate" in ASCII.</summary>
    private const long ControlLock = 0x686D696772617465;

    public string[] Excluded { get; init; } = [];

    public string PgDump { get; init; } = "pg_dump";

    public Server Source => new(From, IsSource: true);

    public Server Target => new(To, IsSource: false);

    public static MigrationException Ended() => new("this migration was aborted or has fallen back. To start another, use an empty target database.");

    /// <summary>Cleans up the source when the target is lost.</summary>
    public static async Task AbortAsync(ServerUrl from, Action<string> print, CancellationToken cancellation)
    {
        const string Names = """
            SELECT DISTINCT substring(name FROM $1) FROM (
                SELECT pubname FROM pg_publication
                UNION SELECT slot_name FROM pg_replication_slots WHERE database = current_database()
                UNION SELECT subname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database()) objects (name)
            WHERE name ~ $1
            """;
        await using var source = await new Server(from, IsSource: true).OpenAsync(cancellation);
        var names = await source.ColumnAsync(Names, $"^{Prefix}[0-9a-f]{{16}}");
        if (names.Count > 1)
        {
            throw new MigrationException(
                $"the source has several migrations: {string.Join(", ", names)}. Choose one with --to, or drop its slot and publication with SQL.");
        }

        if (names is [var name]) await CleanUpAsync(source, null, name, print);
        else print("The source has no objects of a migration.");
    }

    public Task CheckAsync(CancellationToken cancellation) => ControlAsync(
        (source, target, definition) => definition is null
            ? new Preflight(this, source, target).RunAsync()
            : throw new MigrationException("this migration has already started. Resume it without --check, or check against an empty target database."),
        cancellation);

    /// <summary>Starts or resumes the migration, and returns after the cutover.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        Definition? definition = null;
        await ControlAsync(async (source, target, found) => definition = found ?? await StartAsync(source, target), cancellation);
        if (await new Supervisor(this, definition!).RunAsync(cancellation) != Phase.CutOver) throw Ended();
        Print("The migration has been cut over.");
    }

    public Task CutOverAsync(bool compares, ServerUrl? reverse, CancellationToken cancellation) =>
        ControlAsync((source, target, definition) => new Cutover(this, Started(definition), source, target).RunAsync(compares, reverse), cancellation);

    public Task FallBackAsync(CancellationToken cancellation) =>
        ControlAsync((source, target, definition) => new Fallback(this, Started(definition), source, target).RunAsync(), cancellation);

    public Task AbortAsync(CancellationToken cancellation) => ControlAsync(
        async (source, target, definition) =>
        {
            var name = definition?.Name ?? throw new MigrationException("the target has no migration. To clean up the source, run --abort without --to.");

            // This ends a long transaction of the worker, which holds the lock on the state.
            await Worker.EvictAsync(source, name);
            await new StateStore(target).AbortAsync();
            await CleanUpAsync(source, target, name, Print);
        },
        cancellation);

    private static Definition Started(Definition? definition) =>
        definition ?? throw new MigrationException("the target has no migration. Start one with only --from and --to.");

    private static async Task CleanUpAsync(Session source, Session? target, string name, Action<string> print)
    {
        await Worker.EvictAsync(source, name);
        await new Publisher(source, name).DropAsync();
        var reverse = new ReverseReplication(source, name);
        if (await reverse.ExistsAsync()) print("Warning: the source may lack changes made on the target. Do not move the application back to it.");
        await reverse.DropAsync(target);
        print($"Removed the replication objects of {name} from the source. Both databases keep their tables.");
    }

    private static Task<bool> IsNodeAsync(Session session) => session.IsTrueAsync("SELECT version() LIKE '%Harper%'");

    private async Task ControlAsync(Func<Session, Session, Definition?, Task> action, CancellationToken cancellation)
    {
        await VerifySourceAsync(cancellation);
        await using var source = await Source.OpenAsync(cancellation);
        await using var target = await Target.OpenAsync(cancellation);
        if (!await IsNodeAsync(target)) throw new MigrationException("--to must name the PostgreSQL port of a Harper for .NET node");
        const string Busy = "another harper migrate is checking, starting or ending this migration. Try again when it has finished.";
        await Tasks.UntilAsync(() => target.IsTrueAsync("SELECT pg_try_advisory_lock($1)", ControlLock), Busy, cancellation);
        var definition = await new StateStore(target).FindAsync();
        if (definition is not null)
        {
            if (definition.Source != await new SourceCatalog(source, []).IdentityAsync())
                throw new MigrationException("the target belongs to a migration from another database. Correct --from, or use an empty target database.");
            if (Excluded.Length > 0 && !Excluded.ToHashSet().SetEquals(definition.Excluded))
                throw new MigrationException($"--exclude cannot change once a migration has started. {MigrationException.StartOver}");
        }

        await action(source, target, definition);
    }

    /// <summary>An unsuitable server would reject the usual settings with a misleading error.</summary>
    private async Task VerifySourceAsync(CancellationToken cancellation)
    {
        await using var source = await (Source with { KeepsDefaults = true }).OpenAsync(cancellation);
        if (From.Hosts.Length > 1 || source.Connection.PostgreSqlVersion.Major < 14 || await IsNodeAsync(source))
            throw new MigrationException("--from must name one server with PostgreSQL 14 or newer");
    }

    /// <summary>The name is stored before the source gets any object, so that a killed command leaves nothing there that the next cannot find.</summary>
    private async Task<Definition> StartAsync(Session source, Session target)
    {
        var catalog = new SourceCatalog(source, Excluded);
        var name = Prefix + RandomNumberGenerator.GetHexString(16, lowercase: true);
        var definition = new Definition(name, await catalog.IdentityAsync(), Excluded, await catalog.FingerprintAsync());
        var entries = await new Preflight(this, source, target).RunAsync();
        var steps = Step.Plan(await catalog.TablesAsync(), entries);
        await target.BeginDdlAsync();
        foreach (var entry in entries.Where(entry => entry.PrecedesRows)) await target.ExecuteDdlAsync(entry.Sql);
        await new StateStore(target).CreateAsync(definition, steps);
        await target.ExecuteAsync("COMMIT");
        return definition;
    }
}
