using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Data;
using Harper.Actors.Operations.Prepared;
using Harper.Actors.Residency;
using Harper.Actors.Subscribers;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Permissions;
using Harper.Core.Search;
using Harper.Core.Vectors;

namespace Harper.Actors.Data;

/// <summary>
/// Access to records for everything that serves callers, such as operations, REST and applications. There is one instance per node; each request opens a
/// <see cref="DataSession"/>.
/// </summary>
/// <param name="writes">The node's only instance, because it hands out the generated keys. Null: sessions only read.</param>
/// <param name="computed">Calculates computed attributes; null: they have no values.</param>
/// <param name="spread">Fetches records that other nodes hold; null: the node has no cluster, and no spread tables.</param>
public sealed class DataAccess(
    IDatabaseDirectory databases, OperationSettings settings, TableWrites? writes = null, IComputedValues? computed = null, SpreadTables? spread = null)
{
    private readonly RoleChecks _roles = new(databases);
    private readonly PublicRole _public = new();
    private readonly TableWrites? _writes = Joined(writes, spread);

    internal SubscriberRoom Subscribers { get; init; } = new(settings.Memory);

    internal VectorRoom Vectors { get; init; } = VectorsOf(settings, spread);

    internal ColumnScans Scans { get; init; } = ScansOf(settings, spread);

    internal IDatabaseDirectory Databases => databases;

    internal OperationSettings Settings => settings;

    internal QueryWatch Queries => settings.Queries;

    internal Core.Memory.MemoryBudget Memory => settings.Memory;

    internal TableWrites Writes => _writes ?? throw new InvalidOperationException("This session only reads.");

    /// <summary>Null: the table is not routed now.</summary>
    internal Routing.RoutedTable? RoutedOf(IDatabaseHandle database, TableName name) => spread?.RoutedOf(database, name);

    internal SpreadTables Spread => spread ?? throw OperationError.Bad("This node is part of no cluster, so records cannot lie on other nodes");

    /// <summary>Null: this node is part of no cluster.</summary>
    internal Agreement.ReplicationFilters? Filters => _writes?.Agreed?.Filters;

    internal List<NodeName> PeersWithoutRenames => spread?.Peers.WithoutRenames() ?? [];

    /// <summary>Whether the cluster version allows the features of a release (ADR 61).</summary>
    internal bool ClusterRuns(Version release) => spread?.Peers.ClusterVersion.IsAtLeast(release) ?? true;

    /// <summary>Null on a node without a cluster.</summary>
    internal Core.Membership.ClusterVersion? ClusterVersion => spread?.Peers.ClusterVersion;

    internal bool CanRenameInPlace(DatabaseName database) => spread?.Peers.CanRenameInPlace(database) ?? true;

    /// <inheritdoc cref="PublicRole"/>
    internal RolePermission PublicRights => _public.In(databases.All.Select(database => database.Engine.Catalog));

    /// <summary>A caller who has not signed in, and has no role, gets the public rows of the schemas as they are now.</summary>
    public DataSession Open(Caller caller) => new(
        this, databases, settings, _roles, computed,
        caller.IsNobody && (caller.Role.IsPublic || ReferenceEquals(caller.Role, RolePermission.None)) ? caller with { Role = PublicRights } : caller);

    /// <summary>Says who runs the joins for which other nodes ask.</summary>
    internal DataAccess JoiningSharesWith(Routing.ShareJoiner joiner)
    {
        spread?.Joiner ??= joiner;
        return this;
    }

    /// <summary>The same access under other limits, such as the longer deadline of a job.</summary>
    public DataAccess With(OperationSettings other) =>
        new(databases, other, _writes, computed, spread) { Scans = Scans, Subscribers = Subscribers, Vectors = Vectors };

    /// <summary>Lets a function say where the records of a table lie, until the result is disposed. Of several for one table, the newest counts.</summary>
    public Task<IDisposable> SetResidencyAsync(DatabaseName database, TableName table, ResidencyFunction function) => Spread.SetFunctionAsync(database, table, function);

    /// <inheritdoc cref="Agreement.AgreedTables.CatchUpAsync(CancellationToken)"/>
    internal Task CatchUpAsync(CancellationToken cancellation) => _writes?.Agreed?.CatchUpAsync(cancellation) ?? Task.CompletedTask;

    internal CurrentReads CurrentReads => new(databases, _writes?.Agreed);

    /// <inheritdoc cref="Agreement.AgreedTables.DecideDropAsync"/>
    internal Task<bool> DecideDropAsync(DatabaseName name, TableName? table, CancellationToken cancellation) =>
        writes?.Agreed?.DecideDropAsync(name, table, cancellation) ?? Task.FromResult(true);

    /// <inheritdoc cref="Agreement.AgreedTables.IsShared"/>
    internal bool SharesAgreedTables() => _writes?.Agreed?.IsShared == true;

    /// <summary>Comes before a search whose result is written, so that in an agreed table it misses no record that was decided before.</summary>
    internal Task CatchUpAsync(DatabaseName name, TableName table, CancellationToken cancellation) =>
        _writes?.Agreed?.CatchUpAsync(name, table, cancellation) ?? Task.CompletedTask;

    /// <inheritdoc cref="BoundTable.Find"/>
    internal BoundTable? Bind(DatabaseName database, TableName table) => BoundTable.Find(databases, database, table);

    /// <summary>Whether a table has a FullText field of this name.</summary>
    internal bool IsFullText(DatabaseName database, TableName table, string name) =>
        databases.Find(database)?.Engine.Catalog.Find(table) is { } definition && Core.Schema.FullTextFields.Find(definition, name) is not null;

    /// <summary>Commits the writes of an operation or a session as one transaction.</summary>
    internal Task<CommitResult.Written> CommitAsync(Caller caller, IDatabaseHandle database, WriteList list, ConfirmationWish wish, CancellationToken cancellation)
    {
        try
        {
            if (wish.Holders is not null) list.Holders = SpreadWrites.PlacementOf(database, wish, caller.SuperUser, () => Spread);
        }
        catch (OperationError)
        {
            list.Release();
            throw;
        }

        return Writes.CommitAsync(database, list.HeldTo(caller.Rules, database.Engine.Catalog), caller.User, wish.AskedBy(caller.SuperUser), cancellation);
    }

    /// <summary>Refuses a job that changes a schema before it writes, if its writes could not get the confirmations that are due by default.</summary>
    internal void RequirePeers(DatabaseName database, TableName table) => Writes.Pipeline.Confirmations.RequirePeers(database, table);

    /// <summary>A program that puts a node together can name the spread tables only here, and its writes need them too.</summary>
    private static TableWrites? Joined(TableWrites? writes, SpreadTables? spread)
    {
        writes?.Spread ??= spread;
        return writes;
    }

    /// <summary>A node has one room for vectors and one for columns, which also serve the searches of other nodes.</summary>
    private static VectorRoom VectorsOf(OperationSettings settings, SpreadTables? spread)
    {
        var vectors = spread?.Vectors ?? new(settings.Memory.Limit / 3);
        spread?.Vectors = vectors;
        return vectors;
    }

    /// <inheritdoc cref="VectorsOf"/>
    private static ColumnScans ScansOf(OperationSettings settings, SpreadTables? spread)
    {
        var scans = spread?.Scans ?? new(settings.Memory.Limit / 4, TimeProvider.System);
        spread?.Scans = scans;
        return scans;
    }
}
