using Harper.Core.Constraints;
using Harper.Core.Keys;
using Harper.Core.Schema;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>Takes the actions of foreign keys for any number of rows, level by level.</summary>
internal sealed class LargeCascade(LargeScope scope, IntentWriter writer)
{
    /// <returns>The given changes, and those that follow from them.</returns>
    public async Task<List<ChangeList>> RunAsync(List<ChangeList> changes)
    {
        List<ChangeList> all = [];
        for (var level = changes; level is not []; level = await writer.FinishAsync().ConfigureAwait(false))
        {
            all.AddRange(level);

            // All children are found before any changes, or after SET n = n + 1 those of 1 would go on to 3 with those of 2.
            var found = await scope.ReadAsync(latest => FindChildrenAsync(latest, level)).ConfigureAwait(false);
            foreach (var (reference, children) in found)
            {
                foreach (var batch in IntentWriter.Batches(children.ReadAll(), child => child.Before))
                    for (var done = 0; done < batch.Count;) done += await ActAsync(reference, batch[done..]).ConfigureAwait(false);
            }
        }

        return all;
    }

    private static ReferentialAction ActionOf(Reference reference, RowChange parent) =>
        parent.After is null ? reference.Key.OnDelete : reference.Key.OnUpdate;

    /// <returns>For each child the change of its parent, under the key of the child.</returns>
    private async Task<Dictionary<Reference, ChangeList>> FindChildrenAsync(LatestRows latest, List<ChangeList> level)
    {
        Dictionary<Reference, ChangeList> found = [];
        foreach (var parents in level)
        {
            var references = latest.Judge.Of(latest.Table(parents.Table.Name)).Children;
            foreach (var reference in references.Where(one => one.Key is not { OnDelete: ReferentialAction.NoAction, OnUpdate: ReferentialAction.NoAction }))
            {
                var children = found[reference] = scope.NewList(reference.Child);
                foreach (var parent in parents.ReadAll())
                {
                    await latest.Host.PauseIfDueAsync().ConfigureAwait(false);
                    var action = ActionOf(reference, parent);
                    if (action == ReferentialAction.NoAction || latest.Judge.LeftBy(parent, reference) is not { } left) continue;
                    foreach (var child in latest.Judge.ChildrenOf(reference, left))
                    {
                        if (action == ReferentialAction.Restrict) latest.Judge.RefuseChildren(reference, left, [child]);
                        children.Add(parent with { Key = child.Key });
                        await latest.Host.PauseIfDueAsync().ConfigureAwait(false);
                    }
                }
            }
        }

        return found;
    }

    /// <returns>How many of the children fitted into one batch.</returns>
    private async Task<int> ActAsync(Reference reference, List<RowChange> children)
    {
        var taken = 0;
        await writer.WriteAsync(reference.Child.Name, latest =>
        {
            var (table, actions) = (latest.Table(reference.Child.Name), new ReferentialActions(latest.Judge));
            var (changes, keys, bytes) = (new List<RowChange>(), new HashSet<RecordKey>(), 0L);
            for (taken = 0; taken < children.Count && bytes < WriteIntents.BatchBytes; taken++)
            {
                var cause = children[taken];
                if (!keys.Add(cause.Key) || latest.Read(table, cause.Key) is not { Record: var child }) continue;

                // Another transaction may have given the child another parent since it was found.
                var sought = reference.InChild.Taking(reference.InParent, latest.Judge.LeftBy(cause, reference)!)!;
                if (reference.InChild.IdentityOf(child, latest.Judge.Rows.Expressions) != reference.InChild.IdentityOf(sought)) continue;
                changes.Add(actions.Apply(ActionOf(reference, cause), reference, new KeyedRow(cause.Key, child), cause.After).Change);

                // The trigger was created after the statement had begun.
                if (TriggerReach.Has(table.Declaration!, changes[^1].After is null ? TriggerEvents.Delete : TriggerEvents.Update))
                    throw PgTransaction.Overtaken();
                bytes += WriteIntents.SizeOf(changes[^1].After ?? child);
            }

            using var snapshot = scope.OpenSnapshot();
            if (snapshot?.Session.HasChanged(scope.Database.Name, table.Name, changes.Select(one => one.MovedFrom ?? one.Key)) == true)
                throw PgIsolation.ConcurrentUpdate();
            return Task.FromResult(changes);
        }).ConfigureAwait(false);
        return taken;
    }
}
