using System.Collections.Frozen;
using System.Collections.Immutable;
using Harper.Actors.Data;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;

namespace Harper.Actors.Routing;

/// <summary>Tells <see cref="RoutingSteps"/> what this node knows about one spread table, and stores what they decide. One step runs at a time.</summary>
internal sealed class RoutedSteering(RoutedTable routed)
{
    private const double StalledMs = 60_000;

    /// <summary>How long a node still answers routed questions after the last node has returned, for the reads that began before.</summary>
    private const double LingerMs = 10_000;

    private volatile Sight? _seen;
    private (int Progress, double Since) _standstill;
    private double _routedAt = double.NegativeInfinity;
    private double _changedAt;
    private int _isStepping, _state;

    /// <summary>What the last step saw.</summary>
    public Sight Seen => _seen ?? Look();

    /// <summary>Why the last decision could not be stored; null: it could.</summary>
    public string? Halted { get; private set; }

    /// <summary>This node owes the proof of its layout, and nothing has moved for a long time.</summary>
    public bool IsStalled { get; private set; }

    /// <summary>For how long members, layouts and their proofs have been as they are.</summary>
    public double UnchangedMs => Volatile.Read(ref _changedAt) is > 0 and var changedAt ? Table.Now - changedAt : 0;

    /// <summary>The nodes that may have <see cref="DecidingLists"/>, with those that the next step will store.</summary>
    public IEnumerable<NodeName> ListHolders => routed.Reports.Where(peer => routed.IsPresent(peer.Key)).Select(peer => peer.Value.Routing)
        .Append(routed.Routing).SelectMany(routing => routing?.ListHolders ?? []).Union(Notes?.Lists.Seen ?? []);

    /// <inheritdoc cref="RoutingSteps.MissesWriter"/>
    public bool MissesWriter { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    private SpreadTable Table => routed.Table;

    private KeeperNotes? Notes => Table.Definition is { IsRouted: true } table ? Table.Database.Engine.NotesOf(table) : null;

    public bool Proves(TableRouting? routing) =>
        routing is not null && _seen is { Proven: { } proven } && (proven.Layout.Id, proven.Since) == (routing.Layout.Id, routing.Since)
            && routed.HasWalked(routing);

    /// <summary>What this node tells its peers.</summary>
    public RoutingReport Report() => Report(Seen.Situation.Own);

    public async Task StepAsync()
    {
        if (Interlocked.Exchange(ref _isStepping, 1) == 1) return;
        try
        {
            var (before, sight) = (_seen, Look());
            routed.Reunion.Note(sight.Present);
            MissesWriter = sight.Situation.Own.Routing is { Filters: true } && RoutingSteps.MissesWriter(
                sight.Situation, [.. Table.Holders.WritersOf(Table).Where(writer => writer.IsPaused).Select(writer => writer.Name)]);
            _seen = sight;
            WatchProgress(sight);
            WatchChanges(sight.Situation);
            await NoteFormerValuesAsync(sight.Situation).ConfigureAwait(false);
            if (await routed.Witness.AcceptLossAsync().ConfigureAwait(false) || await StoreNextAsync(sight.Situation).ConfigureAwait(false))
            {
                _seen = Look();
                routed.Changed();
            }
            else if (before?.Situation.Own.Offer != sight.Situation.Own.Offer || before.Situation.Own.Refusal != sight.Situation.Own.Refusal)
            {
                routed.Changed();
            }

            Halted = null;
        }
        catch (OperationError refused)
        {
            // The next step tries again, and an alarm names the cause until one succeeds.
            Halted = refused.Message;
        }
        finally
        {
            Volatile.Write(ref _isStepping, 0);
        }
    }

    /// <summary>An operator has set the rule, so a node that is cut off goes on with the records that it has.</summary>
    public Task GoOnAloneAsync() => !Table.IsAttached && Look().Situation is { Own.Routing: { } routing } now && RoutingSteps.IsCutOff(now)
        ? Table.Database.CommitOrThrowAsync<CommitResult.SchemaChanged>(new CommitRequest.Schema(
            [new SchemaEdit.Route(Table.Name, routing with { Relied = [LayoutChoice.Of(now, routing.Layout.IsEverywhere)] })]))
        : Task.CompletedTask;

    private Task NoteFormerValuesAsync(RoutingSituation now) =>
        Table.Definition?.Former.OnPeers is { } before && now.FormerOnPeers(before) is var next && !next.SetEquals(before)
            ? Table.Database.CommitOrThrowAsync<CommitResult.Maintained>(new CommitRequest.HearOfFormerValues(Table.Name, now.Own.Types, next))
            : Task.CompletedTask;

    /// <summary>False: all stays as it is.</summary>
    private async ValueTask<bool> StoreNextAsync(RoutingSituation now)
    {
        var edit = Table.IsAttached ? await Table.Attachment.NextEditAsync().ConfigureAwait(false) : EditFor(now);
        if (edit is null || Table.Definition is null) return false;
        await Table.Database.CommitOrThrowAsync<CommitResult.SchemaChanged>(new CommitRequest.Schema([edit])).ConfigureAwait(false);
        return true;
    }

    private SchemaEdit? EditFor(RoutingSituation now)
    {
        if (RoutingSteps.MustJoin(now)) return new SchemaEdit.JoinRouting(Table.Name);
        if (now.Heard.Prepend(now.Own).Any(report => report.Routing is { IsRouted: true })) _routedAt = Table.Now;
        var (own, next) = (now.Own.Routing, RoutingSteps.Next(now));
        if (next is not null && Notes is { } notes) next = next with { ListHolders = notes.Lists.HoldersIn(now) };
        if (next is { HadTextKeys: false } && HasTextKeys()) next = next with { HadTextKeys = true };
        var lingers = next is null && own is { IsRouted: false } && now.Refusal is not null && Table.Now - _routedAt < LingerMs;
        return next == own || lingers ? null : new SchemaEdit.Route(Table.Name, next) { Of = own, IsConditional = true };
    }

    /// <summary>A key that is declared a text counts at once, so that all nodes know before its type can change.</summary>
    private bool HasTextKeys()
    {
        if (Table.Definition is not { KeyType: { } type } table) return false;
        if (!TypedValue.IsNumber(type)) return type is "ID" or "String";
        using var view = Table.Database.OpenView();
        return view.HasSpelledKeys(table);
    }

    /// <summary>A peer that is slow with its own walk says so itself, and the keeper names peers with other layouts.</summary>
    private void WatchProgress(Sight sight)
    {
        var (own, status) = (sight.Situation.Own, Table.Status);
        var differs = sight.Situation.Heard.Any(report => report.LayoutId != own.LayoutId);
        var isOwed = own.Routing is { IsRouted: true } routing && !differs && (!own.Walked || own.IsBehind || routing.Relied.IsEmpty);
        var progress = HashCode.Combine(own.Since, status.Checked, own.IsBehind ? status.Fetched : 0);
        if (!isOwed || progress != _standstill.Progress || _standstill.Since == 0) _standstill = (progress, Table.Now);
        IsStalled = Table.Now - _standstill.Since > StalledMs;
    }

    private void WatchChanges(RoutingSituation now)
    {
        var state = now.Members.Aggregate(0, (hash, member) => now.ReportOfPresent(member) is { } report
            ? HashCode.Combine(hash, member.Name, report.Life, report.Since, report.Walked, report.Routing?.Relied.Length)
            : HashCode.Combine(hash, member.Name));
        if (Interlocked.Exchange(ref _state, state) != state) Volatile.Write(ref _changedAt, Table.Now);
    }

    /// <summary>A peer that knows other members is let in once it agrees. One that is in the layout has its share meanwhile, and still answers.</summary>
    private ImmutableArray<HolderNode> MembersOf(Sharing sharing, Layout? layout) =>
    [
        .. sharing.Map.Nodes.Where(node => node.Name == Table.Self || Table.Holders.MayRoute(node.Name)).Select(node => !node.Disagrees ? node
            : node with { State = layout?.Names(node.Name) == true ? HolderState.Present : HolderState.Away }),
    ];

    private RoutingReport Report(RoutingReport seen)
    {
        // This comes first, because the commit that ends the doubt may also begin a new life.
        var mayVouch = !routed.Witness.IsSetBack;
        var definition = Table.Definition;
        var routing = definition?.Routing;
        return seen with
        {
            Life = Table.Life,
            Began = Table.Began,
            Routing = routing,
            Walked = mayVouch && routing is not null && RoutingSteps.CountsAsWalked(routing, routed.HasWalked(routing)),
            IsBehind = routing is { IsRouted: true } && routed.IsBehind,
            PlacedTo = routed.PlacedTo,
            Delivered = routed.Delivered,
            Disguised = Table.Notes?.Disguised.Known ?? seen.Disguised,
            Types = definition is null ? 0 : StoredTypes.Of(definition).Hash,
            Former = definition?.Former.Here ?? seen.Former,
            Runs = routed.Witness.Show(),
            Records = Table.Database.Engine.Counts.Rows.GetValueOrDefault(Table.Name),
        };
    }

    /// <summary>What there is to see now.</summary>
    public Sight Look()
    {
        var (sharing, status, definition) = (Table.Share(), Table.Status, Table.Definition);
        var (rule, reports) = (definition?.Residency?.Rule ?? ResidencyRule.Unset, routed.Reports);
        var members = MembersOf(sharing, definition?.Routing?.Layout);
        var own = Report(new RoutingReport(Table.Name, "")
        {
            IsLeaving = Table.IsHandedOver,
            Refusal = RefusalOf(rule, sharing, status),
            Away = [.. members.Where(node => node.State != HolderState.Present).Select(node => node.Name).Order()],
        });

        // A wish that was written before the table was prepared shows only once the keeper has come to it.
        var isInPlace = status is { IsChecking: false, Missing: 0, Halted: null } && status.Rule == rule.Json
            && !(status.Followed < own.Since && status.IsBehind);
        var situation = new RoutingSituation(Table.Self, own, rule, Table.Configured.Copies ?? 0, members, reports)
        {
            Wished = TableRouting.Fewest(status.Wished, Notes?.Wished ?? 0),
            InPlace = isInPlace ? status.Proven : null,
        };
        situation = situation with { Own = own with { Offer = RoutingSteps.Offer(situation) } };
        var present = members.Where(node => situation.ReportOfPresent(node) is not null).Select(node => node.Name);
        return new Sight(situation, [.. members.Select(node => node.Name)], present.ToFrozenSet(), RoutingSteps.IsProven(situation) ? own.Routing : null);
    }

    private string? RefusalOf(ResidencyRule rule, Sharing sharing, KeeperStatus status) =>
        rule.IsStrict ? null
        : Table.IsAttached ? sharing.KeepsAll ? $"{Table.Self} is attached, and keeps the records that it gets" : null
        : rule.IsOfApplication ? "an application places its records"
        : rule.Places.Prepend(rule.Otherwise ?? Table.Configured).All(placement => placement.IsEverywhere)
            ? $"its rule on {Table.Self} keeps records on every node"
        : !Table.Routes ? $"'replication.routeToHolders' is false on {Table.Self}"
        : status.HasReferrals || Notes is { HasReferrals: true } ? "an original has placed some of its records"
        : sharing.Obstacle is { } obstacle ? $"as {Table.Self} sees it, {obstacle}"
        : Table.Holders.ObstacleOf(Table);

    /// <param name="Proven">The routing that was found proven; null: none.</param>
    internal sealed record Sight(RoutingSituation Situation, ImmutableArray<NodeName> Members, FrozenSet<NodeName> Present, TableRouting? Proven);
}
