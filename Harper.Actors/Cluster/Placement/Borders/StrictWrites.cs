using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Actors.Writing;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Borders;

/// <summary>Plans writes to strict tables: each goes to a node inside its place.</summary>
internal sealed class StrictWrites(SpreadTables tables, RoutedWrites routed) : WritePolicy
{
    public static List<TableDefinition> StrictIn(PendingWrite write) =>
        [.. Enumerable.Range(0, write.Writes.Count).Select(at => write.Writes[at].Table).Distinct().Select(write.Database.Engine.Catalog.Find)
            .OfType<TableDefinition>().Where(table => table.IsStrict)];

    /// <summary>Null: this node knows each rule that the sender knows to be strict.</summary>
    public static WriteResult? RefuseUnheardRules(DatabaseCatalog catalog, PassedWrite passed, NodeName self)
    {
        foreach (var table in passed.Strict)
            if (catalog.Find(table) is not { IsStrict: true }) return WriteResult.Of(WriteResult.Replan(Border.Outside(table, self)));
        return null;
    }

    public override bool Concerns(IDatabaseHandle database, WriteList writes) =>
        database.Engine.Catalog is { HasStrictTables: true } catalog && writes.Names(catalog, static table => table.IsStrict);

    public override async ValueTask<WritePlan?> PlanAsync(PendingWrite write)
    {
        // The sender of a write that may go no further has found its place, and the writer checks that.
        if (write.Hops == 0 || StrictIn(write) is not [var first, ..] strict) return null;
        if (strict.Select(table => tables.Of(write.Database, table)).FirstOrDefault(table => table.IsAttached) is { } attached)
        {
            await PrepareAsync(write).ConfigureAwait(false);
            var comesBack = write.Writes.Names(write.Database.Engine.Catalog, static table => !table.IsRouted);
            return WritePlan.To(attached.Attachment.Hubs, "hub of this node") with { ComesBack = comesBack };
        }

        if (strict.Find(table => !Border.IsLaidOut(table)) is { } young)
            throw Settling(WriteResult.Replan($"The strict rule of '{young.Name}' is being set up, so nothing was written: try again"));
        await PrepareAsync(write).ConfigureAwait(false);
        var (database, writes) = (write.Database, write.Writes);
        for (var since = tables.Of(database, first).Now; ;)
        {
            var places = new WritePlaces(tables, database, writes.ToRequest(write.User), trustsOwn: !write.HasMoved);
            var found = await places.FindAsync(strict, write.Cancellation).ConfigureAwait(false);
            try
            {
                var parts = BorderParts.Of(found, tables.Peers.Self, writes.MaySplit && !places.MovesTwice);
                return new WritePlan(parts, $"node of the strict place of '{first.Name}'")
                {
                    IsFinal = true,
                    ComesBack = writes.Names(database.Engine.Catalog, static table => !table.IsRouted),
                };
            }
            catch (OperationError away) when (away.Case != WriteCase.Refused
                && strict.Select(table => tables.Of(database, table).Routed).FirstOrDefault(table => !table.IsProven) is { } unproven)
            {
                if (!await TransientStates.PauseAsync(unproven, unproven.Layout, [], [], since, null, write.Cancellation).ConfigureAwait(false))
                    throw Settling(away);
            }
        }
    }

    /// <summary>A table that has just been made, or has just got its rule, needs a moment to hear of the other nodes.</summary>
    private OperationError Settling(OperationError error)
    {
        tables.Peers.Wake();
        return error.As(WriteCase.Replan);
    }

    private async Task PrepareAsync(PendingWrite write)
    {
        var (writes, catalog, hasToldKeys) = (write.Writes, write.Database.Engine.Catalog, false);
        for (var at = 0; at < writes.Count; at++)
        {
            hasToldKeys |= writes[at].KeyOrigin == KeyOrigin.Told;

            // A patch of no record would leave a row without a place.
            if (writes[at] is { Mode: WriteMode.Patch } patch && catalog.Find(patch.Table) is { IsStrict: true, Residency.Rule.By: not null })
                writes.Replace(at, patch with { Mode = WriteMode.Upsert });
        }

        // A node outside has no rows by which its counter could go on after a start.
        if (hasToldKeys) await routed.PassKeysOfHoldersAsync(write, isTaken: false).ConfigureAwait(false);
    }
}
