using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Verification;

/// <summary>
/// Decides which records are compared with those of an original, and whether they differ (rule 26). An original copies rows merged and does not say which
/// changes a row holds, so only the values show that one side has lost a change or counted it twice. In doubt two records count as equal.
/// </summary>
internal static class OriginalRecords
{
    private const int StretchBytes = 256 << 10;
    private const long MostLogBytes = 64 << 20;

    /// <summary>
    /// The keys that were patched after a position of the log, at most so many of each table. Puts and deletes decide the same on both kinds.
    /// </summary>
    public static Dictionary<TableName, HashSet<RecordKey>> Patched(IDatabaseEngine engine, double after, int most)
    {
        var patched = new Dictionary<TableName, HashSet<RecordKey>>();
        for (var bytes = 0L; bytes < MostLogBytes && engine.ReadLog(after, StretchBytes) is { Transactions.IsEmpty: false } stretch; bytes += StretchBytes)
        {
            foreach (var change in stretch.Transactions.SelectMany(entry => entry.Changes).Select(logged => logged.Change))
            {
                if (change.Kind != ChangeKind.Patch) continue;
                var keys = patched.TryGetValue(change.Table, out var known) ? known : patched[change.Table] = [];
                if (keys.Count < most) keys.Add(new RecordKey(change.Key.Bytes.ToArray()));
            }

            after = stretch.ReadThrough;
        }

        return patched;
    }

    /// <summary>The next keys of a table, those of deleted rows too.</summary>
    public static List<RecordKey> After(IReadView view, TableDefinition table, RecordKey? after, int most)
    {
        var keys = new List<RecordKey>();
        using var rows = view.ScanRows(table, after);
        while (keys.Count < most && rows.MoveNext()) keys.Add(new RecordKey(rows.Key.Bytes.ToArray()));
        return keys;
    }

    /// <summary>False for a row whose values are elsewhere or in blobs, that has expired or was deleted here alone, or that was written a moment ago.</summary>
    /// <param name="quietSince">A change after this time may still be on its way.</param>
    public static bool CanCompare(IReadView view, TableDefinition table, RecordKey key, double quietSince, NodeName self = default) =>
        view.ReadRow(table, key) is { } row && Routing.RowPlace.IsWholeOn(self, table, key, row)
        && row.Latest.Version <= quietSince && !row.IsEvicted && !(row.ExpiresAt <= view.Now)
        && !Referral.Is(row.Value) && BlobValue.Files(row.Value) is null;

    /// <param name="there">What the original has answered; null: it has no such record.</param>
    public static bool Differs(IReadView view, TableDefinition table, RecordKey key, ReferredRecord? there, double quietSince, NodeName self = default)
    {
        if (!CanCompare(view, table, key, quietSince, self) || there?.Version > quietSince || there is { IsPlaced: true }) return false;
        var row = view.ReadRow(table, key)!;

        // The two kinds end a record at different times. What an original has invalidated is deleted here under the same version.
        if (there is null) return row.HasValues && row.ExpiresAt is null;
        if (!row.HasValues) return there.Version != row.Latest.Version;
        var here = Counter.Visible(row);
        return here.Shape.Names.Union(there.Value.Shape.Names).Any(
            name => IsWritten(table, name) && !OriginalValue.MayBeEqual(RowOverlay.Find(here, name).Span, RowOverlay.Find(there.Value, name).Span));
    }

    /// <summary>
    /// Each kind has its own rules for when it fills in the key and the times. An attribute that a table without a schema lacks was dropped here.
    /// </summary>
    private static bool IsWritten(TableDefinition table, string name) =>
        table.Find(name) is { } attribute ? attribute is { IsPrimaryKey: false, Assigned: AssignedTime.None } : table.SchemaDefined;
}
