using System.Collections.Immutable;
using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>A change of a row that a constraint has not judged yet.</summary>
internal sealed record DeferredCheck(string Constraint, RowChange Change);

/// <summary>The same for any number of changes that are stored as write intents.</summary>
/// <param name="IsPostponed">It only waits for the end of the statement.</param>
internal sealed record SpilledCheck(string Constraint, TableName Table, Func<IEnumerable<RowChange>> Changes, bool IsPostponed);

/// <summary>What SET CONSTRAINTS has said in a transaction, and the checks that wait for its commit.</summary>
internal sealed record DeferredChecks(ImmutableList<DeferredCheck> Waiting)
{
    public static readonly DeferredChecks None = new(ImmutableList<DeferredCheck>.Empty);

    public ImmutableList<SpilledCheck> Spilled { get; init; } = [];

    public ImmutableList<DeferredTrigger> Triggers { get; init; } = [];

    /// <summary>The memory of <see cref="Triggers"/>.</summary>
    public long TriggerBytes { get; init; }

    /// <summary>The values that parents have given up at a node that may lack their children, each with its foreign key or its unique one.</summary>
    public ImmutableHashSet<(TableName Child, string Constraint, RecordKey Values)> Left { get; init; } = [];

    /// <summary>Whether all that can be are deferred; null: each is as it was declared.</summary>
    private bool? All { get; init; }

    private ImmutableDictionary<string, bool> Named { get; init; } = ImmutableDictionary<string, bool>.Empty;

    public bool Defers(string constraint, Deferral declared) => declared != Deferral.NotDeferrable
        && (Named.TryGetValue(constraint, out var isDeferred) ? isDeferred : All ?? declared == Deferral.InitiallyDeferred);

    public bool Awaits(string? constraint) => Waiting.Exists(check => check.Constraint == constraint);

    /// <param name="names">Empty: all.</param>
    public DeferredChecks Setting(List<string> names, bool isDeferred) => names is []
        ? this with { All = isDeferred, Named = Named.Clear() }
        : this with { Named = Named.SetItems(names.Select(name => KeyValuePair.Create(name, isDeferred))) };
}
