using Harper.Core.Constraints;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Does the work of PostgreSQL's internal AFTER triggers: the actions of foreign keys, and the checks that wait for the statement's end.</summary>
internal sealed class ForeignKeyEvents(StepScope scope, AfterEvents events)
{
    private readonly PgTransaction _transaction = scope.Session.Transaction;
    private readonly Dictionary<(TableName Child, string Key, TriggerEvents Kind), TableWriter> _writers = [];

    public async Task RunAsync(TableOperation operation, List<RowChange> changes)
    {
        var target = operation.Target;
        if (!target.Declaration.Placement.IsByCluster) return;
        if (operation.Kind != TriggerEvents.Insert && !_transaction.Settings.IsReplica && target.Schema.ReferencesTo(target.Declaration.Name).Any())
        {
            foreach (var reference in await scope.RunAsync(target, step => ReferencesWithActions(step, changes)).ConfigureAwait(false))
                await ActAsync(target, reference, changes).ConfigureAwait(false);
        }

        await scope.RunAsync(target, step =>
        {
            step.Constraints.CheckWritten(changes);
            return true;
        }).ConfigureAwait(false);
    }

    private static ReferentialAction ActionOf(Reference reference, RowChange parent) =>
        parent.After is null ? reference.Key.OnDelete : reference.Key.OnUpdate;

    private static List<Reference> ReferencesWithActions(WriteStep step, List<RowChange> parents) =>
    [
        .. from reference in step.Judge.Of(step.Table.Definition).Children
           where ActionOf(reference, parents[0]) != ReferentialAction.NoAction
           where parents.Exists(parent => step.Judge.LeftBy(parent, reference) is not null)
           select reference,
    ];

    private static bool RefuseChildren(WriteStep step, Reference reference, List<RowChange> parents)
    {
        foreach (var left in parents.Select(parent => step.Judge.LeftBy(parent, reference)))
            if (left is not null) step.Judge.RefuseChildren(reference, left, step.Judge.ChildrenOf(reference, left));
        return true;
    }

    private async Task ActAsync(WriteTarget parent, Reference reference, List<RowChange> parents)
    {
        var action = ActionOf(reference, parents[0]);
        if (action == ReferentialAction.Restrict)
        {
            await scope.RunAsync(parent, step => RefuseChildren(step, reference, parents)).ConfigureAwait(false);
            return;
        }

        var kind = action == ReferentialAction.Cascade && parents[0].After is null ? TriggerEvents.Delete : TriggerEvents.Update;
        var name = (reference.Child.Name, reference.Key.Name, kind);
        if (!_writers.TryGetValue(name, out var writer))
        {
            var child = await scope.LockTargetAsync(parent.Database, reference.Child.Name).ConfigureAwait(false);
            var operation = new TableOperation(child, kind, reference.Key.Columns, isReplica: false) { IsAction = true };
            writer = _writers[name] = new TableWriter(scope, operation, events);
        }

        using var level = scope.Session.Triggers.EnterAction();
        await events.BeginAsync(writer.Operation).ConfigureAwait(false);
        var children = await scope.RunAsync(writer.Operation.Target, step => LockChildrenAsync(step, writer.Operation, reference, parents))
            .ConfigureAwait(false);
        await writer.WriteAsync(children.ReadAll()).ConfigureAwait(false);
        await events.EndAsync(writer.Operation).ConfigureAwait(false);
    }

    private async ValueTask<RowList> LockChildrenAsync(WriteStep step, TableOperation operation, Reference reference, List<RowChange> parents)
    {
        // The child may have been rewritten while the statement waited for its lock.
        reference = new Reference(reference.Key, step.Table.Definition, reference.Parent);
        var (children, actions) = (new RowList(_transaction), new ReferentialActions(step.Judge));
        foreach (var parent in parents)
        {
            if (step.Judge.LeftBy(parent, reference) is not { } left) continue;
            foreach (var child in step.Judge.ChildrenOf(reference, left))
            {
                await step.Host.PauseIfDueAsync().ConfigureAwait(false);
                var row = new RowVersions(step.Rows.Detached(child.Record), null, []);
                children.Add(operation.Kind == TriggerEvents.Delete ? row
                    : row with { New = actions.NewValues(ActionOf(reference, parent), reference, parent.After) });
            }
        }

        if (step.Dependencies is { } reads) await scope.LockAsync(operation, children, reads, step.Host).ConfigureAwait(false);
        return children;
    }
}
