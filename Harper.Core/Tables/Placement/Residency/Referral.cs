using System.Collections.Immutable;
using System.Text;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Residency;

/// <summary>A record as a node has answered it.</summary>
/// <param name="Version">0: the node did not say.</param>
public sealed record ReferredRecord(EncodedRecord Value, double Version)
{
    /// <summary>The original keeps the record on some nodes only, so the value may be a part of it.</summary>
    internal bool IsPlaced { get; init; }
}

/// <summary>
/// What stands for a record that an original has placed on other nodes (rule 32): its indexed attributes, and the names of its holders. It is stored, logged and
/// merged as a put. Unlike a <see cref="PartialRow"/>, it does not know which further attributes the record has.
/// </summary>
public static class Referral
{
    /// <summary>The attribute that names the holders.</summary>
    public const string Attribute = Shape.ReferralAttribute;

    /// <summary>How long the record is taken to be, which bounds what a batch will fetch.</summary>
    internal const int AssumedBytes = 16 * 1024;

    public static bool Is(in EncodedRecord record) => record.Shape is { IsReferral: true };

    public static ImmutableArray<NodeName> HoldersOf(in EncodedRecord record) =>
        RecordReader.TryFind(record, Attribute, out var value) && new ValueReader(value).Kind == ValueKind.Text
            ? [.. Encoding.UTF8.GetString(new ValueReader(value).ReadText()).Split(',', StringSplitOptions.RemoveEmptyEntries).Select(name => new NodeName(name))]
            : [];

    /// <summary>The row for a reader: the answer, below the changes here that are newer. Null: the answer may not be the whole record.</summary>
    /// <remarks>
    /// An original that is no holder answers with the indexed attributes, and only their lack of the key gives that away. A patch can put the key there, so only
    /// the named holders are believed about a patched row.
    /// </remarks>
    public static Row? Resolve(Row row, string primaryKey, NodeName from, ReferredRecord answer)
    {
        var hasKey = answer.Value.Shape.IndexOf(primaryKey) >= 0;
        var isWhole = HoldersOf(row.Value).Contains(from)
            ? hasKey || answer.Version == row.Base.Version
            : hasKey && answer.Version >= row.Base.Version && row.Latest == row.Base;
        if (!isWhole || !PartialRow.IsWhole(answer.Value)) return null;

        var version = answer.Version > 0 ? answer.Version : row.Latest.Version;
        var later = row with
        {
            Base = default, Patched = row.Patched.RemoveAll(patch => patch.Stamp.Version <= version), Adds = row.Adds.RemoveAll(add => add.Stamp.Version <= version),
        };
        return RowMerge.Apply(later, new Change(default, default, ChangeKind.Put, answer.Value, row.ExpiresAt), new Stamp(version, from), null).Row;
    }

    internal static EncodedRecord To(ImmutableArray<NodeName> holders, in EncodedRecord indexed, ShapeCache shapes)
    {
        var record = new RecordBuilder(shapes);
        record.AddAll(indexed);
        record.SetText(Attribute, string.Join(',', holders));
        return record.Build();
    }

    /// <summary>
    /// Merges where the change or the row may be a referral. An original sends a holder the values of a change and the others a referral, and those others pass theirs
    /// on. So a referral gives way to the values of its version, and on a holder to any values: they may be the last.
    /// </summary>
    internal static MergeResult Merge(Row? row, in Change change, Stamp stamp, ExpiryRule expiry, NodeName self)
    {
        if (row is { Alive: true } && change.Kind == ChangeKind.Put && Is(row.Value) != Is(change.Value)
            && (stamp.Version == row.Base.Version || HoldersOf(Is(row.Value) ? row.Value : change.Value).Contains(self)))
        {
            if (Is(change.Value)) return new MergeResult(row, false);
            row = row with { Base = default };
        }

        return RowMerge.Apply(row, change, stamp, expiry);
    }
}
