using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Core.Wire.Control;
using Harper.Core.Wire.Data;

namespace Harper.Core.Sessions;

/// <param name="Id">The number under which the original sends its rows; null before the first row.</param>
/// <param name="Follows">The id here of the dropped table after which the original made this one; null: it was not seen to make it again.</param>
/// <param name="Handled">The id here of the dropped table for which rows came already.</param>
internal sealed record TableOfOriginal(AnnouncedTable Announced, int? Id = null, int? Follows = null, int? Handled = null);

/// <summary>
/// Brings a table back that was dropped here and that an original has made again (R-NRP-05). An original does not say when it made a table. But on one socket
/// a new table shows: it has lost all attributes that writes gave it, or its rows come under another number.
/// </summary>
internal static class RemadeTables
{
    public static void OnTables(ReceivingSteps step, ImmutableArray<AnnouncedTable> tables)
    {
        foreach (var table in tables)
        {
            var before = step.Original.TablesSeen.GetValueOrDefault(table.Table) ?? new TableOfOriginal(table);
            Keep(step, before with { Announced = table }, isNew: IsBare(table) && !IsBare(before.Announced));
        }
    }

    public static void OnId(ReceivingSteps step, AnnouncedTable table, int id)
    {
        var before = step.Original.TablesSeen.GetValueOrDefault(table.Table) ?? new TableOfOriginal(table);
        if (before.Id != id) Keep(step, before with { Announced = table, Id = id }, isNew: before.Id is not null);
    }

    public static void OnChanges(ReceivingSteps step, ReceivedTransaction transaction)
    {
        if (step.Moment.Catalog.Dropped.Count == 0) return;
        foreach (var received in transaction.Changes) OnChange(step, received.Change.Table, received.Stamp.Version);
    }

    /// <summary>The new table begins with its first change, so that no row of the dropped one comes back from the log.</summary>
    private static void OnChange(ReceivingSteps step, TableName table, double version)
    {
        if (DroppedHere(step, table) is not { } dropped || !step.Original.TablesSeen.TryGetValue(table, out var seen) || seen.Handled == dropped) return;
        if (!Intake.Passes(step.Context, step.Moment.Catalog, table)) return;
        Keep(step, seen with { Handled = dropped }, isNew: false);
        if (seen.Follows == dropped)
            step.Apply(new CommitRequest.Schema([new SchemaEdit.EnsureTable(SchemaAnnouncement.Spec(seen.Announced) with { Born = version }, Declared: false)]), null);
        else
            step.Alarm($"{step.Context.Peer} writes to {table}, which was dropped here: its rows are not taken. To have them, use create_table here, then resync_database with 'from'");
    }

    private static void Keep(ReceivingSteps step, TableOfOriginal table, bool isNew)
    {
        var name = table.Announced.Table;
        if (isNew) table = table with { Follows = DroppedHere(step, name), Handled = null };
        step.Original = step.Original with { TablesSeen = step.Original.TablesSeen.SetItem(name, table) };
    }

    private static int? DroppedHere(ReceivingSteps step, TableName table) =>
        step.Moment.Catalog.Find(table) is null ? step.Moment.Catalog.FindInLog(table)?.Id : null;

    private static bool IsBare(AnnouncedTable table) =>
        table.Attributes.All(attribute => attribute.IsPrimaryKey || SchemaAnnouncement.AssignedTo(attribute, isStated: false) != AssignedTime.None);
}
