using Akka.Actor;
using Akka.Event;
using Harper.Actors.Databases;
using Harper.Actors.Describe;
using Harper.Actors.Node;
using Harper.Core.Commit;
using Harper.Core.Reading;
using Harper.Core.Schema;
using static Harper.Actors.Tables.TableProtocol;

namespace Harper.Actors.Tables;

/// <summary>
/// A table: its definition as of the last commit, its statistics, and the timers that evict expired rows and look for values of a former type.
/// Requests read the definition from the catalog and do not queue here. Child of TablesActor. It keeps no state of its own, so it is restarted after a failure.
/// </summary>
internal sealed class TableActor : DescribedActor, IWithTimers
{
    private const string Placement = "placement";

    private static readonly TimeSpan BetweenLooks = TimeSpan.FromSeconds(1);

    private readonly DatabaseHandle _database;
    private readonly NodeServices _services;
    private readonly TableSettings _settings;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private TableDefinition _definition;
    private TimeSpan? _interval;
    private long _evicted;
    private bool _evicting, _looking;

    public TableActor(DatabaseHandle database, TableDefinition definition, NodeServices services)
    {
        _database = database;
        _definition = database.Engine.Catalog.Find(definition.Name) ?? definition;
        (_services, _settings) = (services, services.Settings.Tables);
        Receive<TableProtocol.DefinitionChanged>(OnDefinitionChanged);
        Receive<EvictionDue>(_ => OnEvictionDue());
        Receive<Evicted>(OnEvicted);
        Receive<Looked>(OnLooked);
        Receive<Terminated>(_ => StartPlacement());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(DatabaseHandle database, TableDefinition definition, NodeServices services) =>
        ActorProps.Of(() => new TableActor(database, definition, services)).WithDeploy(Deploy.Local);

    protected override void PreStart()
    {
        Schedule();
        StartPlacement();
    }

    protected override SupervisorStrategy SupervisorStrategy() => Supervision.SupervisionPolicies.Tables();

    protected override string DescribeState() => _evicting ? "evicting" : "open";

    protected override IEnumerable<KeyValuePair<string, object?>> DescribeFigures() =>
    [
        Figure("id", _definition.Id), Figure("primaryKey", _definition.PrimaryKey),
        Figure("rows", _database.Engine.Statistics.Rows.GetValueOrDefault(_definition.Name)),
        Figure("attributes", _definition.Attributes.Length), Figure("indexed", _definition.Attributes.Count(attribute => attribute.Indexed)),
        Figure("schemaDefined", _definition.SchemaDefined), Figure("replicate", _definition.Replicate),
        Figure("expirationSeconds", _definition.ExpirationSeconds), Figure("evicted", _evicted),
    ];

    private void OnDefinitionChanged(TableProtocol.DefinitionChanged message)
    {
        _definition = message.Definition;
        Schedule();
        StartPlacement();
    }

    /// <summary>It is also started anew when it has failed too often, because no row would move without it.</summary>
    private void StartPlacement()
    {
        if (Context.Child(Placement).IsNobody() && _services.Placement?.Invoke(_database.Name, _definition) is { } props)
            Context.Watch(Context.ActorOf(props, Placement));
    }

    /// <summary>A value of a former type may be updated at any time, so the look goes on until none is left.</summary>
    private void Look()
    {
        if (_looking || !FormerValues.NeedLook(_definition)) return;
        _looking = true;
        _database.CommitAsync(new CommitRequest.LookForFormerValues(_definition.Name)).PipeTo(
            Self, success: result => new Looked(Rests: result is not CommitResult.Maintained { Count: > 0 }), failure: _ => new Looked(Rests: true));
    }

    private void OnLooked(Looked looked)
    {
        _looking = looked.Rests;
        if (looked.Rests) Timers.StartSingleTimer(nameof(Looked), new Looked(Rests: false), BetweenLooks);
        else Look();
    }

    private void Schedule()
    {
        Look();
        if (TableSurveys.AreKept(_database.Engine.Counts.Rows.GetValueOrDefault(_definition.Name))) _database.Surveys.Ask(_definition.Name);
        var seconds = EvictionPolicy.ScanIntervalSeconds(_definition, _settings.MinScanInterval.TotalSeconds, _settings.MaxScanInterval.TotalSeconds);
        TimeSpan? interval = seconds is { } value ? TimeSpan.FromSeconds(value) : null;
        if (interval == _interval) return;
        _interval = interval;
        if (interval is { } period) Timers.StartPeriodicTimer(nameof(EvictionDue), EvictionDue.Instance, period);
        else Timers.Cancel(nameof(EvictionDue));
    }

    private void OnEvictionDue()
    {
        if (_evicting) return;
        _evicting = true;
        EvictAsync(_definition).PipeTo(Self, success: result => new Evicted(result), failure: _ => new Evicted(new CommitResult.Maintained(0)));
    }

    /// <summary>Any node may come to lead, and one that has removed a record by a wrong clock would give its key away.</summary>
    private async Task<CommitResult> EvictAsync(TableDefinition table)
    {
        var request = new CommitRequest.Evict(table.Name, _settings.EvictRows);
        if (table.Allows(TableFeature.LocalExpiry)) return await _database.CommitAsync(request).ConfigureAwait(false);
        return _database.Engine.HasRowsToEvict(table, _services.Clock.NowMs) && await _services.ClusterTime().ConfigureAwait(false) is { } time
            ? await _database.CommitAsync(request with { ClusterTime = time }).ConfigureAwait(false)
            : new CommitResult.Maintained(0);
    }

    private void OnEvicted(Evicted message)
    {
        _evicting = false;
        if (message.Result is CommitResult.Rejected { Reason: not CommitRejection.NoSuchTable } rejected)
            _log.Warning("Table [{0}.{1}]: expired rows were not evicted: {2}", _database.Name, _definition.Name, rejected.Message);
        if (message.Result is not CommitResult.Maintained { Count: var count }) return;
        _evicted += count;
        if (count >= _settings.EvictRows) Self.Tell(EvictionDue.Instance);
    }

    private sealed record Evicted(CommitResult Result);

    private sealed record Looked(bool Rests);
}
