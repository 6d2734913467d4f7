using System.Collections.Frozen;
using Harper.Core.Identity;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Storage.Layout;
using Harper.Core.Transactions;

namespace Harper.Core.Commit;

/// <summary>Puts <see cref="BorderGuard"/> before the writes to a strict table, and tells the engine which borders its database has.</summary>
internal sealed class StrictGuard : WriteGuard
{
    public static readonly StrictGuard Instance = new();

    public override byte Format => MetaKeys.RoutedFormat;

    /// <summary>Dropped tables count, because peers may still send their changes.</summary>
    public static void OnOpened(DatabaseState state) => state.HasBorders = state.ById.Values.Any(table => table.Definition.IsStrict);

    /// <inheritdoc cref="DatabaseCatalog.OnceStrict"/>
    public static FrozenSet<TableName> DroppedOf(IEnumerable<TableState> tables) =>
        tables.Where(table => table is { IsDropped: true, Definition.IsStrict: true }).Select(table => table.Name).ToFrozenSet();

    public static bool IsOutside(DatabaseState state, TableDefinition table) =>
        table is { IsStrict: true, Residency.Rule: var rule } && rule.Placements.Any(place => !place.Admits(state.Self, state.Settings.Shard));

    public override string? Foresee(TableDefinition table, in LocalWrite write) => Border.Refusal(table, null, write);

    public override CommitResult.Rejected? Admit(CommitGroup group, CommitRequest.Local request, TableDefinition table, in LocalWrite write, bool isDraft) =>
        BorderGuard.Refuse(group, table, request, write);

    public override CommitResult.Rejected? Admit(CommitGroup group, PendingRow row, in Change change, TransactionChanges earlier) =>
        BorderGuard.Refuse(group, row, change, earlier);

    /// <summary>The newer change may have moved the record, and only a layout that follows the rule keeps the value in its location (invariant 16).</summary>
    public override bool MayForwardSuperseded(PendingRow row, in Change change) =>
        row.Table.Definition.Residency!.Rule.By is null || change.Kind == ChangeKind.Delete || Border.IsLaidOut(row.Table.Definition);
}
