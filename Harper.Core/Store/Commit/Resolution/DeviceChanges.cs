using System.Buffers;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text.Json;
using Harper.Core.Conflicts;
using Harper.Core.Json;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Commit;

/// <summary>What the writer adds to a write that was made on a device, perhaps long ago (ADR 37).</summary>
internal static class DeviceChanges
{
    public static CommitResult.Rejected Missing(in LocalWrite write) => new(
        CommitRejection.ConditionFailed,
        $"The record {WriteRefusals.TextOf(write.Key)} of table '{write.Table}' was deleted or is hidden, and an edit does not bring it back");

    /// <summary>Writes that are committed together get times a fraction of a millisecond apart, so that their records sort as they were made.</summary>
    /// <param name="following">How many writes of the transaction come after this one.</param>
    public static double TimeOf(Stamp stamp, int following) => stamp.Version - (following * (stamp.Version - Math.BitDecrement(stamp.Version)));

    /// <summary>Notes the values that a change overwrites unseen as a conflict, and marks the change if it is an edit.</summary>
    public static Change Of(CommitGroup group, WriteCondition condition, PendingRow row, in Change change, TransactionChanges changes, Stamp stamp)
    {
        var earlier = changes.Of(row);
        if (earlier is { Kind: not ChangeKind.Patch } || !row.IsVisible(group.Now)) return change;
        var before = new Change(change.Table, change.Key, ChangeKind.Put, Counter.Visible(row.Current!));
        if (earlier is { } patch) before = ChangeFolding.Fold(before, patch, group.Shapes);
        var after = ChangeFolding.Fold(before, change, group.Shapes).Value;

        var (given, own, left) = (new RowOverlay(change.Value), new RowOverlay(earlier?.Value ?? EncodedRecord.Empty), new RowOverlay(after));
        ImmutableArray<string>.Builder? lost = null;
        for (var stored = new RecordReader(before.Value); stored.MoveNext();)
        {
            if (change.Kind == ChangeKind.Patch && !Sets(given.Get(stored.Name).Span)) continue;
            if (!HasValue(stored.Value) || !ConflictRule.IsWritten(row.Table.Definition, stored.Name)) continue;
            if (condition.Seen?.Contains(stored.Name) == false || Sets(own.Get(stored.Name).Span)) continue;
            if (ConflictRule.AreEqual(stored.Value, left.Get(stored.Name).Span) || WasSeen(condition.Device!, stored.Name, stored.Value)) continue;
            (lost ??= ImmutableArray.CreateBuilder<string>()).Add(stored.Name);
        }

        if (lost is not null) Note(group, row, lost.DrainToImmutable(), before.Value, new ConflictSide(stamp, change.Kind, after));
        var isEdit = change.Kind != ChangeKind.Delete && condition.Device!.NeedsRecord && row.Current!.Alive;
        return isEdit ? Marked(group, change, before.Value) : change;
    }

    /// <summary>A put would outlive a delete that is on its way here. So it becomes a patch that also removes the attributes which it lacks.</summary>
    private static Change Marked(CommitGroup group, in Change change, EncodedRecord before)
    {
        var patch = new RecordBuilder(group.Shapes);
        patch.AddAll(change.Value);
        for (var stored = new RecordReader(before); change.Kind == ChangeKind.Put && stored.MoveNext();)
        {
            var isPresent = new ValueReader(stored.Value).Kind != ValueKind.Undefined;
            if (stored.Name != Placement.Attribute && isPresent && change.Value.Shape.IndexOf(stored.Name) < 0)
                patch.Set(stored.Name, DeviceEdit.NoValue);
        }

        patch.Set(DeviceEdit.Attribute, DeviceEdit.NoValue);
        return change with { Kind = ChangeKind.Patch, Value = patch.Build() };
    }

    /// <summary>A delete loses the whole record, so that restoring the conflict brings all of it back.</summary>
    private static void Note(CommitGroup group, PendingRow row, ImmutableArray<string> lost, EncodedRecord before, ConflictSide won)
    {
        var (stored, isDelete) = (row.Current!, won.Kind == ChangeKind.Delete);
        var stamps = new AttributeStamps(stored, lost.Length);
        var latest = stored.OpenAdds.Where(add => lost.Contains(add.Name)).Select(add => add.Stamp).DefaultIfEmpty().Max();
        foreach (var name in lost)
            if (stamps.Of(name) > latest) latest = stamps.Of(name);
        var values = ConflictWatch.Kept(isDelete ? before : RecordBuilder.Only(before, lost.Contains, group.Shapes), group.Shapes);
        group.Conflicts.Add(row.Table.Id, new Conflict(
            group.State.Name, row.Table.Name, row.Key, lost, new ConflictSide(latest, isDelete ? ChangeKind.Put : ChangeKind.Patch, values),
            won with { Value = isDelete ? null : ConflictWatch.Kept(won.Value!.Value, group.Shapes) })
        {
            NoticedAt = group.Now,
            EndsAt = stored.ExpiresAt,
            IsWonByDevice = true,
        });
    }

    /// <summary>An addition overwrites nothing.</summary>
    private static bool Sets(ReadOnlySpan<byte> value) => !value.IsEmpty && !Counter.TryReadAdd(value, out _);

    private static bool HasValue(ReadOnlySpan<byte> value) => new ValueReader(value).Kind is not (ValueKind.Null or ValueKind.Undefined);

    /// <summary>A device knows dates, bytes and files only as JSON shows them, so they are compared in that form.</summary>
    private static bool WasSeen(DeviceSight sight, string name, ReadOnlySpan<byte> value)
    {
        if (sight.Converted?.GetValueOrDefault(name) is { } converted && ConflictRule.AreEqual(converted, value)) return true;
        if (sight.Files?.GetValueOrDefault(name) is { ValueKind: JsonValueKind.String } digest && BlobValue.TryRead(value, out var blob))
            return digest.ValueEquals(blob.Content is { } content ? Convert.ToHexStringLower(SHA256.HashData(content.Span)) : blob.File);
        if (!sight.Values.TryGetValue(name, out var seen)) return false;
        var shown = new ArrayBufferWriter<byte>();
        try
        {
            using (var json = new Utf8JsonWriter(shown)) JsonRecordWriter.WriteValue(value, json);
            return JsonElement.DeepEquals(seen, JsonElement.Parse(shown.WrittenSpan, new JsonDocumentOptions { MaxDepth = ValueReader.MaxDepth + 2 }));
        }
        catch (Exception odd) when (odd is ArgumentException or InvalidOperationException or JsonException)
        {
            // No read has shown such a value as 1e9999999999.
            return false;
        }
    }
}
