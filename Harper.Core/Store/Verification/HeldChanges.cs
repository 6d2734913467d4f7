using System.Collections.Immutable;
using System.Globalization;
using Harper.Core.Commit;
using Harper.Core.Identity;

namespace Harper.Core.Verification;

/// <summary>Changes of an origin that are not in the rows yet, because their versions are ahead of this node's clock (rules 8, 24).</summary>
/// <param name="SinceMs">When the first of them came.</param>
/// <param name="UntilMs">When the last of them will be applied.</param>
public sealed record HeldChanges(NodeName Origin, int Transactions, ImmutableHashSet<TableName> Tables, double SinceMs, double UntilMs)
{
    /// <summary>The most transactions that are looked at.</summary>
    public const int MaxRead = 10_000;

    /// <summary>
    /// Returns the waiting changes of each origin. Transactions that were set aside for another reason are left out, because they do not wait for a time.
    /// </summary>
    public static ImmutableArray<HeldChanges> Of(IDatabaseEngine engine) => engine.Statistics.QuarantinedTransactions == 0
        ? []
        : [
            .. engine.ReadQuarantine(MaxRead).Where(entry => entry.ReleaseAt is not null).GroupBy(entry => entry.Transaction.Stamp.Origin).OrderBy(group => group.Key)
                .Select(group => new HeldChanges(
                    group.Key, group.Select(entry => entry.Transaction.Stamp.Version).Distinct().Count(), [.. group.SelectMany(entry => entry.Transaction.Changes).Select(change => change.Table)],
                    group.Min(entry => entry.At), group.Max(entry => entry.ReleaseAt!.Value))),
        ];

    /// <summary>Describes the waiting changes to an operator.</summary>
    public string Describe(DatabaseName database) => string.Create(
        CultureInfo.InvariantCulture,
        $"{(Transactions == 1 ? "1 transaction" : $"{Transactions} transactions")} of {Origin} in {database} ({string.Join(", ", Tables.Select(table => table.Value).Order(StringComparer.Ordinal).Take(5))}) {(Transactions == 1 ? "waits" : "wait")} here until {Time}, because the clock of {Origin} was ahead");

    public string Time => DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Clamp(UntilMs, 0, 253402300799999)).ToString("u", CultureInfo.InvariantCulture);
}
