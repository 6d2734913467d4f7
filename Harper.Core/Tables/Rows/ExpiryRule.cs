using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Core.Records;

/// <summary>Decides when the records of a table expire (rule 10).</summary>
/// <param name="LifeMs">The table's expiration.</param>
/// <param name="Field">The attribute with <c>@expiresAt</c>.</param>
internal readonly record struct ExpiryRule(double? LifeMs, string? Field)
{
    /// <summary>The last date of JavaScript. It stands for "never" where a node might take the lack of a time for its table's expiration.</summary>
    public const double Never = 8.64e15;

    public static ExpiryRule Of(TableDefinition table) =>
        new(table.ExpirationSeconds * 1000, table.Attributes.FirstOrDefault(static attribute => attribute.Assigned == AssignedTime.ExpiresAt)?.Name);

    /// <summary>The time as every node reads it from the wire, which has no times before 1970.</summary>
    public static double? Bounded(double? time) => time is { } at && at < Never ? Math.Max(at, 1) : null;

    /// <summary>The time to send with a change. Originals and older nodes give a change without one the expiration of their table.</summary>
    public static double? ToSend(in Change change, TableDefinition table) =>
        change.ExpiresAt ?? (table.ExpirationSeconds is not null && change.IsExpiryFixed && change.Kind != ChangeKind.Delete ? Never : null);

    /// <summary>The time that a value of the field states; null: it is none.</summary>
    public static double? TimeIn(ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty) return null;
        var reader = new ValueReader(value);
        var time = reader.Kind switch
        {
            ValueKind.Number or ValueKind.BigInteger => reader.ReadNumber(),
            ValueKind.Date => reader.ReadDate(),
            _ => double.NaN,
        };
        return double.IsNaN(time) ? null : time;
    }

    /// <summary>Gives a write of this node its time, or says that it has none.</summary>
    /// <param name="change">Its time is the write's own <c>expiresAt</c>.</param>
    public Change Fix(in Change change, Row? before, double version)
    {
        if (change.Kind == ChangeKind.Delete) return change.Expiring(null, ExpirySource.Table);
        if (change.ExpiresAt is { } own) return change.Expiring(Bounded(own), ExpirySource.Own);
        var kept = change.Kind == ChangeKind.Patch && before is { HasValues: true } ? before : null;
        var written = Field is null ? default : RowOverlay.Find(change.Value, Field).Span;
        if (Counter.TryReadAdd(written, out var amount)) written = Counter.Sum(kept is null ? default : ValueIn(kept), [amount]);
        if (TimeIn(written) is { } time) return change.Expiring(Bounded(time), ExpirySource.Field);
        if (kept is { ExpirySource: ExpirySource.Own }) return change.Expiring(kept.ExpiresAt, ExpirySource.Own);
        if (kept is null || Field is null || (!written.IsEmpty && !PartialRow.IsElsewhere(written))) return ByTable(change, version);
        if (TimeIn(ValueIn(kept)) is { } held) return change.Expiring(Bounded(held), ExpirySource.Field);

        // Without the value of the field, a time that the table did not give can only be the field's.
        var isOfField = IsElsewhere(kept) && kept.ExpiresAt is not null && kept.ExpirySource != ExpirySource.EmptyField
            && kept.ExpiresAt != kept.Latest.Version + LifeMs;
        return isOfField ? change.Expiring(kept.ExpiresAt, ExpirySource.Field) : ByTable(change, version);
    }

    /// <summary>Whether the time that a patch writes into the field replaces the own time of an earlier write in its transaction.</summary>
    public bool MovesToField(in Change change) =>
        Field is not null && change is { Kind: ChangeKind.Patch, ExpiresAt: null } && TimeIn(RowOverlay.Find(change.Value, Field).Span) is not null;

    /// <summary>Gives a change its time if its writer, an original or an older node, has not fixed one.</summary>
    public Change Assume(in Change change, double version)
    {
        if (change.IsExpiryFixed) return change;
        if (change.Kind == ChangeKind.Delete) return change.Expiring(null, ExpirySource.Table);
        var written = Field is null ? null : TimeIn(RowOverlay.Find(change.Value, Field).Span);
        if (written is not null && (change.ExpiresAt ?? written) == written) return change.Expiring(Bounded(written), ExpirySource.Field);
        return change.ExpiresAt is null ? ByTable(change, version) : change.Expiring(Bounded(change.ExpiresAt), ExpirySource.Table);
    }

    /// <summary>Makes the time that of the field in the merged record, which a change that crossed the latest one may have written.</summary>
    public Row Follow(Row row)
    {
        if (Field is null || row.ExpirySource is not (ExpirySource.Field or ExpirySource.EmptyField) || !row.HasValues) return row;
        var value = ValueIn(row);
        if (TimeIn(value) is { } time) return row.Expiring(Bounded(time), ExpirySource.Field);

        // The field of a row without a base may be in a put that is still to come.
        if (row.ExpirySource == ExpirySource.EmptyField || IsElsewhere(row) || (value.IsEmpty && row.Base == default)) return row;
        return row.Expiring(Bounded(row.Latest.Version + LifeMs), ExpirySource.EmptyField);
    }

    private Change ByTable(in Change change, double version) =>
        change.Expiring(Bounded(version + LifeMs), Field is null ? ExpirySource.Table : ExpirySource.EmptyField);

    private ReadOnlySpan<byte> ValueIn(Row row) => Field is null ? default : Counter.Visible(row, Field).Span;

    private bool IsElsewhere(Row row) => ValueIn(row) is var value && (value.IsEmpty ? Referral.Is(row.Value) : PartialRow.IsElsewhere(value));
}
