using System.Globalization;
using System.Text.Json;
using Harper.Actors.Agreement;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Edges;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Positions;
using Harper.Core.Schema;

namespace Harper.Actors.Operations.Schema;

/// <summary>Creates, drops and describes databases, tables and attributes (R-SCH-01 to 09).</summary>
public sealed class SchemaOperations(IDatabaseDirectory databases) : IOperationFamily
{
    /// <summary>Tells the other nodes that no majority has decided a drop, so that each of them drops alone.</summary>
    private const string Undecided = "undecided";

    /// <summary>Carries the <see cref="ReceivedVersions"/> of a forwarded drop.</summary>
    private const string Received = "received_versions";

    /// <summary>Carries <see cref="SchemaEdit.EmptyDatabase.DroppedAt"/>.</summary>
    private const string DroppedAt = "dropped_at";

    /// <summary>Carries the time by which <see cref="ReplicatedDrops"/> identifies the drop of a database.</summary>
    private const string DropTime = "drop_time";

    internal Func<bool> SharesAgreedTables { get; init; } = () => false;

    /// <summary>Counts the records of routed tables; null: the node has none.</summary>
    internal DataAccess? Data { get; init; }

    public IEnumerable<OperationEntry> Entries =>
    [
        Entry("create_database", DatabaseArguments.Parse, arguments => Whole(arguments.Database), CreateDatabaseAsync) with { Aliases = ["create_schema"] },
        Drop(
            OperationEntry.OfRole(
                "drop_database", call => DatabaseArguments.ParseRequired(call.Fields), arguments => Whole(arguments.Database), DropDatabaseAsync),
            isWhole: true)
            with { Aliases = ["drop_schema"] },
        Entry("create_table", CreateTableArguments.Parse, arguments => Within(arguments.Database), CreateTableAsync),
        Drop(OperationEntry.OfRole("drop_table", call => TableArguments.Parse(call.Fields), arguments => Within(arguments.Database), DropTableAsync)),
        Entry(
            "create_attribute", AttributeArguments.Parse, arguments => AccessDemand.Of(arguments.Database, arguments.Table, Grants.Insert, [arguments.Attribute]),
            CreateAttributeAsync),
        Drop(Entry("drop_attribute", AttributeArguments.Parse, arguments => Within(arguments.Database), DropAttributeAsync)),
        OperationEntry.Of("rename_attribute", OperationAccess.SuperUser, call => Renamed(call.Fields), (arguments, _, _) => RenameAttributeAsync(arguments))
            with { Forwardable = true },
        Entry("create_index", IndexArguments.Parse, arguments => Within(arguments.Database), arguments => EditIndexAsync(arguments, arguments.Creation, "created"))
            with { Forwardable = true },
        Entry("drop_index", IndexArguments.Parse, arguments => Within(arguments.Database), arguments => EditIndexAsync(arguments, arguments.Removal, "dropped"))
            with { Forwardable = true },
        Description("describe_all", fields => fields.Flag("exact_count"), _ => AccessDemand.Nothing, DescribeAllAsync),
        Description("describe_database", DatabaseArguments.Parse, arguments =>
            Described(arguments.Database, null), DescribeDatabaseAsync) with { Aliases = ["describe_schema"] },
        Description("describe_table", TableArguments.Parse, arguments => Described(arguments.Database, arguments.Table), DescribeTableAsync),
    ];

    private static bool IsForThisNode(OperationCall call) => call.Origin == CallOrigin.Socket
        || (call.Fields.IsGiven(ReplicatedFlag.Name) && !call.Fields.Flag(ReplicatedFlag.Name));

    private static AccessDemand Whole(DatabaseName database) => new() { Structure = database, WholeDatabase = true };

    private static AccessDemand Within(DatabaseName database) => new() { Structure = database };

    private static AccessDemand Described(DatabaseName database, TableName? table) => new() { Description = (database, table) };

    /// <summary>A node that has dropped records of an agreed table alone would give their keys and unique values away again when it leads.</summary>
    private OperationEntry Drop(OperationEntry entry, bool isWhole = false) => entry with
    {
        Forwardable = true,
        Run = (call, cancellation) => call.Origin != CallOrigin.Socket && (!call.Fields.Has(ReplicatedFlag.Name) || call.Fields.IsNull(ReplicatedFlag.Name))
            && IsShared(call.Fields, isWhole)
            ? throw OperationError.Bad(Exclusions.WordsOf(TableFeature.LocalDrop, isWhole ? "a table of this database" : "this table", entry.Name))
            : entry.Run(call, cancellation),
    };

    private bool IsShared(OperationFields fields, bool isWhole) =>
        SharesAgreedTables() && databases.Find(new DatabaseName(fields.Text("database") ?? "data"))?.Engine.Catalog is { } catalog
        && catalog.Lacking(TableFeature.LocalDrop).Any(table => isWhole || table.Name.Value == fields.Text("table"));

    private async ValueTask<OperationAnswer> CreateDatabaseAsync(DatabaseArguments arguments)
    {
        var (_, created) = await databases.CreateAsync(arguments.Database).ConfigureAwait(false);
        return created
            ? OperationAnswer.Message($"database '{arguments.Database}' successfully created")
            : throw OperationError.Bad($"database '{arguments.Database}' already exists");
    }

    private async ValueTask<OperationAnswer> DropDatabaseAsync(DatabaseArguments arguments, OperationCall call, CancellationToken cancellation)
    {
        DatabaseLookup.RefuseOwnSchema(arguments.Database);
        databases.RequireOpen(name => name == arguments.Database);
        var database = databases.Find(arguments.Database);
        return await KeepingKeysAsync(database, null, DropAsync).ConfigureAwait(false);

        async Task<OperationAnswer> DropAsync()
        {
            var forPeers = IsForThisNode(call) ? null : await DecideDropAsync(database, call.Fields, cancellation).ConfigureAwait(false);
            if (databases.ReplicatedDrops is not { } drops || TimeOfReplicatedDrop(call, database, drops) is not { } time)
                return await DropHereAsync(forPeers).ConfigureAwait(false);
            forPeers = forPeers?.With(DropTime, time.ToString("R", CultureInfo.InvariantCulture));
            return await drops.RunAsync(arguments.Database, time, () => DropHereAsync(forPeers)).ConfigureAwait(false);
        }

        async Task<OperationAnswer> DropHereAsync(OperationFields? forPeers)
        {
            if (database is not null && await SaveUnseenRowsAsync(database, call).ConfigureAwait(false) is [_, ..] saved)
                return OperationAnswer.Message($"deleted the tables of '{database.Name}', and kept unreplicated rows in {string.Join(", ", saved)}");
            return await databases.DropAsync(arguments.Database).ConfigureAwait(false)
                ? OperationAnswer.Message($"successfully deleted '{arguments.Database}'") with { ForPeers = forPeers }
                : throw databases.NoDatabase(arguments.Database, 404);
        }
    }

    /// <summary>Null for a local drop, and for one that a Harper node or a release before 0.5.0 has forwarded.</summary>
    private static double? TimeOfReplicatedDrop(OperationCall call, IDatabaseHandle? database, ReplicatedDrops drops)
    {
        if (call.Origin == CallOrigin.Socket) return TimeIn(call.Fields, DropTime);
        return database is not null && call.Fields.Flag(ReplicatedFlag.Name) ? drops.NextTime(database.Name, database.Now) : null;
    }

    private static double? TimeIn(OperationFields fields, string name) =>
        double.TryParse(fields.Text(name), CultureInfo.InvariantCulture, out var time) && double.IsFinite(time) ? time : null;

    /// <summary>Commits the drop of a database through Raft, and returns the operation to forward.</summary>
    private async Task<OperationFields> DecideDropAsync(IDatabaseHandle? database, OperationFields fields, CancellationToken cancellation)
    {
        if (database is null) return fields.Without(Received);
        var earlier = LastDrop();
        fields = fields.With(Received, ReceivedVersions.Of(database.Engine.Readable).ToText());
        if (Data is not null && !await Data.DecideDropAsync(database.Name, null, cancellation).ConfigureAwait(false))
            fields = fields.With(Undecided, "true");
        var droppedAt = LastDrop() > earlier ? LastDrop() : 0;
        return fields.With(DroppedAt, droppedAt.ToString("R", CultureInfo.InvariantCulture));

        double LastDrop() => database.Engine.Catalog.FindStored(HiddenTables.Schema)?.DroppedUpTo ?? 0;
    }

    /// <summary>Returns the tables that keep rows which the node of a forwarded drop had not received.</summary>
    private static async Task<List<string>> SaveUnseenRowsAsync(IDatabaseHandle database, OperationCall call)
    {
        if (call.Origin != CallOrigin.Socket || call.Fields.Text(Received) is not { } received) return [];
        var droppedAt = TimeIn(call.Fields, DroppedAt) ?? 0;
        var empty = new SchemaEdit.EmptyDatabase(ReceivedVersions.Parse(received), droppedAt, HadQuorum: !call.Fields.Has(Undecided));

        // The operation can overtake the Raft commit. If a full disk refuses that commit, the next one still checks its tables.
        await database.EndTablesAsync([new(HiddenTables.Schema, droppedAt, Born: 0)]).ConfigureAwait(false);
        if (await database.CommitAsync(new CommitRequest.Schema([empty])).ConfigureAwait(false) is CommitResult.Rejected refused)
        {
            throw new OperationError(409, $"Database '{database.Name}' was not dropped on this node: {refused.Message.TrimEnd('.')}. "
                + "Export what you need, and run drop_database on this node");
        }

        var saved = database.Engine.Catalog.Tables.Values.Where(table => DisplacedTables.SavedFrom(table) is not null);
        return [.. saved.Select(table => $"'{database.Name}.{table.Name}'").Order(StringComparer.Ordinal)];
    }

    private async ValueTask<OperationAnswer> CreateTableAsync(CreateTableArguments arguments)
    {
        DatabaseLookup.RefuseOwnSchema(arguments.Database);
        var (database, _) = await databases.CreateAsync(arguments.Database).ConfigureAwait(false);
        var table = arguments.Table;
        if (database.Engine.Catalog.Find(table.Name) is not null)
            throw OperationError.Bad($"Table '{table.Name}' already exists in '{arguments.Database}'");
        var optIn = ReadLeaseOption.OptsIn(table, database.Engine.Catalog) ? Data?.Writes.Agreed?.LeaseOptIn : null;
        if (optIn is not null) await optIn.RequireAllNodesAsync(CancellationToken.None).ConfigureAwait(false);
        await EditAsync(database, new SchemaEdit.CreateTable(table)).ConfigureAwait(false);
        if (optIn is not null) await optIn.ConfirmAsync(database.Name, [table.Name], CancellationToken.None).ConfigureAwait(false);
        return OperationAnswer.Message($"table '{arguments.Database}.{table.Name}' successfully created.");
    }

    private async ValueTask<OperationAnswer> DropTableAsync(TableArguments arguments, OperationCall call, CancellationToken cancellation)
    {
        DatabaseLookup.RefuseOwnSchema(arguments.Database);
        var database = RequireChangeable(arguments.Database, arguments.Table);

        // The decision of the cluster may have dropped the table here before the operation was passed on to this node.
        bool HasEnded() => Core.Agreement.TableDrop.HasEnded(database.Engine.Catalog, arguments.Table);
        if (database.Engine.Catalog.Find(arguments.Table) is null && !(IsForThisNode(call) && HasEnded())) database.Require(arguments.Table, 404);
        var isAlone = false;
        var isLocal = database.Engine.Catalog.Find(arguments.Table) is { Replicate: false };
        var received = call.Origin == CallOrigin.Socket && call.Fields.Text(Received) is { } text ? ReceivedVersions.Parse(text) : null;
        var forPeers = call.Fields.With(Received, ReceivedVersions.Of(database.Engine.Readable).ToText());
        var dropped = await KeepingKeysAsync(database, arguments.Table, DropAsync).ConfigureAwait(false);
        if (!HasEnded()) DatabaseLookup.OrThrow<CommitResult.SchemaChanged>(dropped);
        return OperationAnswer.Message($"successfully deleted table '{arguments.Database}.{arguments.Table}'")
            with { ForPeers = isAlone ? forPeers.With(Undecided, "true") : forPeers, IsAboutLocalObject = isLocal };

        async Task<CommitResult> DropAsync()
        {
            isAlone = IsForThisNode(call) ? call.Origin != CallOrigin.Socket || call.Fields.Has(Undecided)
                : Data is not null && !await Data.DecideDropAsync(arguments.Database, arguments.Table, cancellation).ConfigureAwait(false);
            SchemaEdit[] mark = isAlone && database.Engine.Catalog.Find(arguments.Table) is { } table
                ? [new SchemaEdit.MarkDroppedAlone(table.Name, table.Id, true)] : [];
            var isReplicated = call.Origin == CallOrigin.Socket || call.Fields.Flag(ReplicatedFlag.Name);
            var drop = new SchemaEdit.DropTable(arguments.Table) { Received = received, IsReplicated = isReplicated };
            return await database.CommitAsync(new CommitRequest.Schema([.. mark, drop])).ConfigureAwait(false);
        }
    }

    private IDatabaseHandle RequireChangeable(DatabaseName database, TableName table) =>
        table == RoundTable.Name ? throw new OperationError(403, RoundTable.RowsStay) : databases.Require(database, 404);

    /// <summary>The decision of the cluster belongs into <paramref name="drop"/>, because it removes the rows that show the keys.</summary>
    private Task<T> KeepingKeysAsync<T>(IDatabaseHandle? database, Core.Identity.TableName? table, Func<Task<T>> drop) =>
        database is null || Data is null ? drop() : Data.Writes.Keys.KeepOverAsync(database, table, drop);

    private async ValueTask<OperationAnswer> CreateAttributeAsync(AttributeArguments arguments)
    {
        DatabaseLookup.RefuseOwnSchema(arguments.Database);
        var database = databases.Require(arguments.Database, 404);
        var table = database.Require(arguments.Table, 404);
        if (AttributeNames.Problem(arguments.Attribute) is { } problem) throw OperationError.Bad(problem);
        var (type, elements) = AttributeTypes.Parse(arguments.Type);
        if (AttributeTypes.Problem(arguments.Attribute, type, elements) is { } unknown) throw OperationError.Bad(unknown);
        if (arguments.IsRequired) throw OperationError.Bad("'nullable' is not served for create_attribute: declare it in a schema file, or in create_table");
        if (arguments.IsUnique) throw OperationError.Bad("'unique' is not served for create_attribute: declare it in a schema file, or in create_table");
        var wanted = Decimals.Resolved(new AttributeDefinition(0, arguments.Attribute, type, Indexed: true, Elements: elements), out var misfit);
        if (misfit.Length > 0) throw OperationError.Bad($"attribute '{arguments.Attribute}': {misfit}");
        if (arguments.Default is { } value && Core.Operations.Writes.DefaultValues.Problem(wanted, table.NestedTypes, value) is { } unfit)
            throw OperationError.Bad($"the default of '{arguments.Attribute}' is refused: {unfit}");
        if (table.Find(arguments.Attribute) is { } known && arguments is { Indexed: true, Default: null })
        {
            if (type is not null && (wanted.Type, wanted.Elements) != (known.Type ?? "Any", known.Elements))
                throw OperationError.Bad($"attribute '{arguments.Attribute}' exists with another type: leave 'type' out, or change it in a schema file");
            if (arguments.IsReplicated)
                throw OperationError.Bad("'create_attribute' indexes an attribute that exists on this node alone: use 'create_index' with 'replicated'");
            await EditAndBuildAsync(database, arguments.Table, new SchemaEdit.AddIndex(arguments.Table, arguments.Attribute)).ConfigureAwait(false);
            return OperationAnswer.Message($"attribute '{arguments.Database}.{arguments.Table}.{arguments.Attribute}' is indexed.");
        }
        if (table.Find(arguments.Attribute) is not null)
            throw OperationError.Bad($"attribute '{arguments.Attribute}' already exists in {arguments.Database}.{arguments.Table}");
        var edit = new SchemaEdit.CreateAttribute(arguments.Table, arguments.Attribute, arguments.Type)
        {
            Rules = wanted.Column is null ? null : wanted,
            Default = arguments.Default,
        };
        await EditAndBuildAsync(database, arguments.Table, edit).ConfigureAwait(false);
        return OperationAnswer.Message($"attribute '{arguments.Database}.{arguments.Table}.{arguments.Attribute}' successfully created.");
    }

    private async ValueTask<OperationAnswer> DropAttributeAsync(AttributeArguments arguments)
    {
        DatabaseLookup.RefuseOwnSchema(arguments.Database);
        var database = RequireChangeable(arguments.Database, arguments.Table);
        var table = database.Require(arguments.Table, 404);
        var attribute = table.Find(arguments.Attribute)
            ?? throw OperationError.NotFound($"Attribute '{arguments.Attribute}' does not exist on '{arguments.Database}.{arguments.Table}'");
        if (attribute.IsPrimaryKey) throw OperationError.Bad("You cannot drop a hash attribute");
        if (attribute.Name is CreateTableArguments.CreatedTime or CreateTableArguments.UpdatedTime)
            throw OperationError.Bad($"cannot drop internal timestamp attribute: {attribute.Name}");
        await EditAsync(database, new SchemaEdit.DropAttribute(arguments.Table, arguments.Attribute)).ConfigureAwait(false);
        var message = $"successfully deleted attribute '{arguments.Attribute}'";
        if (database.Engine.Statistics.Rows.GetValueOrDefault(arguments.Table) == 0) return OperationAnswer.Message(message);
        var note = "Records keep their values of it, and show them when the name is used again: to erase them, set them to null before the drop";
        return OperationAnswer.Json(JsonSerializer.SerializeToElement(new { message, note }));
    }

    private static (AttributeArguments Of, string To) Renamed(OperationFields fields) => (
        AttributeArguments.Parse(fields),
        fields.Text("to") is { Length: > 0 } to ? to : throw OperationError.Bad("'to' is required: the new name of the attribute"));

    private async ValueTask<OperationAnswer> RenameAttributeAsync((AttributeArguments Of, string To) arguments)
    {
        var (of, to) = arguments;
        DatabaseLookup.RefuseOwnSchema(of.Database);
        var database = RequireChangeable(of.Database, of.Table);
        if (database.Require(of.Table, 404).Find(of.Attribute) is { IsWriteTime: true })
            throw OperationError.Bad($"cannot rename internal timestamp attribute: {of.Attribute}");
        if (AttributeNames.Problem(to) is { } problem) throw OperationError.Bad(problem);
        if (Data?.PeersWithoutRenames is [var peer, ..]) throw OperationError.Bad(RenameProblems.Beside(peer));
        if (Data?.Filters is { } cluster)
        {
            var (filters, _) = await cluster.CollectAsync(of.Database, CancellationToken.None).ConfigureAwait(false);
            if (NamedFilter.RefuseChange(filters, of.Table.Value, [of.Attribute, to]) is { } refusal) throw OperationError.Bad(refusal);
        }

        await EditAsync(database, new SchemaEdit.RenameAttribute(of.Table, of.Attribute, to)).ConfigureAwait(false);
        return OperationAnswer.Message($"attribute '{of.Database}.{of.Table}.{of.Attribute}' successfully renamed to '{to}'.");
    }

    private async ValueTask<OperationAnswer> EditIndexAsync(IndexArguments arguments, Func<TableDefinition, SchemaEdit> edit, string done)
    {
        DatabaseLookup.RefuseOwnSchema(arguments.Database);
        var database = databases.Require(arguments.Database, 404);
        await EditAndBuildAsync(database, arguments.Table, edit(database.Require(arguments.Table, 404))).ConfigureAwait(false);
        return OperationAnswer.Message($"index {arguments.Name} successfully {done}.");
    }

    private async ValueTask<Action<Utf8JsonWriter>> DescribeAllAsync(bool exactCount, Caller caller, bool computed, CancellationToken cancellation)
    {
        var sight = caller.Sight;
        var seen = databases.All.Where(database => !database.Name.IsSystem && sight.Sees(database.Name));
        databases.RequireOpen(sight.Sees);
        if (databases.IsJoining()) throw Core.Positions.ReplicaErrors.Joining();
        var counts = await CountAsync(seen, null, exactCount, caller, cancellation).ConfigureAwait(false);
        return writer =>
        {
            writer.WriteStartObject();
            foreach (var database in seen.OrderBy(database => database.Name.Value, StringComparer.Ordinal))
            {
                writer.WritePropertyName(database.Name.Value);
                TableDescription.WriteAll(writer, database, sight, counts, computed);
            }
            writer.WriteEndObject();
        };
    }

    private async ValueTask<Action<Utf8JsonWriter>> DescribeDatabaseAsync(DatabaseArguments arguments, Caller caller, bool computed,
        CancellationToken cancellation)
    {
        var database = databases.Require(arguments.Database, 404);
        var counts = await CountAsync([database], null, arguments.ExactCount, caller, cancellation).ConfigureAwait(false);
        return writer => TableDescription.WriteAll(writer, database, caller.Sight, counts, computed);
    }

    private async ValueTask<Action<Utf8JsonWriter>> DescribeTableAsync(TableArguments arguments, Caller caller, bool computed, CancellationToken cancellation)
    {
        var database = databases.Require(arguments.Database, 404);
        database.Require(arguments.Table, 404);
        var counts = await CountAsync([database], arguments.Table, arguments.ExactCount, caller, cancellation).ConfigureAwait(false);
        return writer => TableDescription.WriteOne(writer, database, arguments.Table, caller.Sight, counts, computed);
    }

    /// <param name="only">Null: all tables that the caller sees.</param>
    private ValueTask<RecordCounts> CountAsync(IEnumerable<IDatabaseHandle> described, TableName? only, bool isExact, Caller caller,
    CancellationToken cancellation) =>
        RecordCounts.OfAsync(
            Data, described, (database, table) =>
                only is null ? caller.Sight.Sees(database.Name, table.Name) : only == table.Name, isExact, caller, cancellation);

    private static async Task EditAndBuildAsync(IDatabaseHandle database, TableName table, SchemaEdit edit)
    {
        var builds = new IndexBuildWait(database, [table]);
        await EditAsync(database, edit).ConfigureAwait(false);
        if (!await builds.WaitAsync(CancellationToken.None).ConfigureAwait(false))
            throw new OperationError(409, $"The index build on '{database.Name}.{table}' was cancelled or has stalled: see 'index_builds' in describe_table");
    }

    private static Task EditAsync(IDatabaseHandle database, SchemaEdit edit) =>
        database.CommitOrThrowAsync<CommitResult.SchemaChanged>(new CommitRequest.Schema([edit]));

    private static OperationEntry Entry<TArguments>(
        string name, Func<OperationFields, TArguments> parse, Func<TArguments, AccessDemand> demand, Func<TArguments, ValueTask<OperationAnswer>> handle) =>
        OperationEntry.OfRole(name, call => parse(call.Fields), demand, (arguments, _, _) => handle(arguments));

    private static OperationEntry Description<TArguments>(
        string name, Func<OperationFields, TArguments> parse, Func<TArguments, AccessDemand> demand,
        Func<TArguments, Caller, bool, CancellationToken, ValueTask<Action<Utf8JsonWriter>>> describe) =>
        OperationEntry.OfRole(
            name, call => parse(call.Fields), demand,
            async (arguments, call, cancellation) => new OperationAnswer(
                200, await describe(arguments, call.Caller, call.Fields.Flag("include_computed"), cancellation).ConfigureAwait(false)));
}
