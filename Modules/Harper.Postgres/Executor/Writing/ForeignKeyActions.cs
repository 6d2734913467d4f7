using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Postgres;

/// <summary>Takes the actions of foreign keys for the rows of one statement, and then has their constraints checked.</summary>
internal sealed class ForeignKeyActions(WriteSteps steps)
{
    private readonly List<(TableOperation Operation, ChangeList Changes)> _writes = [];

    private Dictionary<(TableName Child, string Key, TriggerEvents Kind), TableWriter> Writers => field ??= [];

    /// <summary>The first row of each cascaded update, as it was left.</summary>
    private HashSet<(TableOperation Operation, RecordKey Key, RecordKey Values)> Cascaded => field ??= [];

    private CascadedValues Values => field ??= new();

    public void Add(TableOperation operation, ChangeList changes) => _writes.Add((operation, changes));

    /// <summary>Acts on the added rows, and on those that the actions add in turn. <see cref="AfterEvents"/> does that between its triggers.</summary>
    public async ValueTask RunAsync()
    {
        for (var next = 0; next < _writes.Count; next++)
        {
            var (operation, changes) = _writes[next];
            if (operation.Kind != TriggerEvents.Insert) await ActAsync(operation, changes.ReadAll()).ConfigureAwait(false);
        }

        await steps.CheckAsync(_writes).ConfigureAwait(false);
    }

    public async ValueTask ActAsync(TableOperation operation, IEnumerable<RowChange> parents)
    {
        if (steps.IsReplica) return;
        var references = await steps.ReadAsync(operation, step => ValueTask.FromResult(step.Actions.Due(step.Table.Definition, parents)))
            .ConfigureAwait(false);
        if (references is []) return;
        if (steps.Events is null && operation.IsAction && parents.First() is { After: { } row } first
            && !Cascaded.Add((operation, first.Key, new RecordKey(row.Values))))
            throw PgError.Of("27000", $"foreign keys update the rows of \"{operation.Target.Name}\" in a cycle: change the keys to unused values first");

        // PostgreSQL finishes one parent before the next, which matters if two keys reach one child. With several steps that would be too slow.
        var isOneByOne = steps is SingleStep && operation.Kind == TriggerEvents.Delete && references.Count > 1;
        foreach (var group in isOneByOne ? parents.Chunk(1) : Enumerable.Repeat(parents, 1))
            foreach (var reference in references) await ActAsync(operation, reference, group).ConfigureAwait(false);
    }

    private async ValueTask ActAsync(TableOperation cause, Reference reference, IEnumerable<RowChange> parents)
    {
        var action = reference.ActionOn(parents.First());
        if (action != ReferentialAction.Restrict)
        {
            var kind = action == ReferentialAction.Cascade ? cause.Kind : TriggerEvents.Update;
            var writer = await WriterOfAsync(cause.Target.Database, reference, kind).ConfigureAwait(false);
            using var level = steps.Session.Triggers.EnterAction();
            if (steps.Events is { } events) await events.BeginAsync(writer.Operation).ConfigureAwait(false);
            var children = await steps.ReadAsync(writer.Operation, step => ChildrenAsync(step, writer.Operation, reference, parents)).ConfigureAwait(false);
            await writer.WriteAsync(children.ReadAll()).ConfigureAwait(false);
            await writer.EndAsync().ConfigureAwait(false);
            if (steps.Events is not null) await steps.Events.EndAsync(writer.Operation).ConfigureAwait(false);
        }

        if (action is ReferentialAction.Restrict or ReferentialAction.SetDefault)
            await steps.ReadAsync(cause, step => RefuseChildrenAsync(step, reference, parents)).ConfigureAwait(false);
    }

    private static async ValueTask<bool> RefuseChildrenAsync(RowWriter step, Reference reference, IEnumerable<RowChange> parents)
    {
        foreach (var parent in parents)
        {
            await step.Constraints.Host.PauseIfDueAsync().ConfigureAwait(false);
            step.Actions.RefuseRemaining(reference, parent);
        }

        return true;
    }

    private async ValueTask<TableWriter> WriterOfAsync(DatabaseName database, Reference reference, TriggerEvents kind)
    {
        var name = (reference.Child.Name, reference.Key.Name, kind);
        if (Writers.TryGetValue(name, out var known)) return known;
        var child = await steps.OpenChildAsync(database, reference.Child).ConfigureAwait(false);
        var operation = new TableOperation(child, kind, reference.Key.Columns, isReplica: false) { IsAction = true };

        // The trigger was created after the statement had been bound.
        if (operation.HasTriggers && steps.Events is null) throw new RestartException(RestartReason.StaleRead);
        return Writers[name] = new TableWriter(steps, operation, plan: null);
    }

    private async ValueTask<RowList> ChildrenAsync(RowWriter step, TableOperation operation, Reference reference, IEnumerable<RowChange> parents)
    {
        // The child may have been rewritten while the statement waited for its lock.
        if (!ReferenceEquals(reference.Child, step.Table.Definition)) reference = new Reference(reference.Key, step.Table.Definition, reference.Parent);
        var (children, host) = (new RowList(steps.Scratch), step.Constraints.Host);

        // Triggers can write any value between two actions, so each action then takes the rows as it finds them, as in PostgreSQL.
        var cascaded = steps.Events is null ? Values : new CascadedValues();

        // Duplicate parents have the same children.
        HashSet<RecordKey>? seen = reference.Parent.HasLocalConstraints ? [] : null;
        foreach (var parent in parents)
        {
            await host.PauseIfDueAsync().ConfigureAwait(false);
            if (cascaded.Bytes > 0) steps.Session.Hold(cascaded.Bytes);
            foreach (var (child, assigned) in step.Actions.ChildrenOf(reference, parent, cascaded))
            {
                if (seen?.Add(new RecordKey(child.Key.Span.ToArray())) == false) continue;
                children.Add(new(steps.Keep(operation, step.Rows, child.Record), assigned, []) { Stored = (null, step.Rows.VersionOf(child.Record)) });
                (steps as SingleStep)?.CheckSize(children.Count);
                await host.PauseIfDueAsync().ConfigureAwait(false);
            }
        }

        if (steps is BufferedSteps buffered && step.Constraints.Dependencies is { } reads)
            await buffered.LockAsync(operation, children, reads, host).ConfigureAwait(false);
        return children;
    }
}
