using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Harper.Core.Commit;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.Verification;

/// <summary>A digest of a stretch of a table, in key order.</summary>
/// <param name="After">The stretch begins after this key; null: with the first.</param>
/// <param name="UpTo">The last key of the stretch; null: it reaches to the end of the table.</param>
/// <param name="Rows">How many rows the digest covers.</param>
public sealed record RangeDigest(RecordKey? After, RecordKey? UpTo, long Rows, string Sha256)
{
    /// <summary>A hash of the times at which the rows expire (rule 34). It stands apart, because version 0.1.0 compares without it.</summary>
    internal string Times { get; init; } = "";
}

/// <summary>
/// SHA-256 over the rows of a table (rule 26): equal on two nodes exactly when they hold the same rows. Rows that have expired are left out, because each
/// node removes them in its own time (rule 10).
/// </summary>
public static class TableDigest
{
    /// <summary>Returns the digest of the whole table, or of the rows after one key up to another.</summary>
    public static RangeDigest Of(IReadView view, TableDefinition table, DigestForm form, RecordKey? after = null, RecordKey? upTo = null) =>
        Walk(view, table, form, after, upTo, long.MaxValue) with { UpTo = upTo };

    /// <summary>Divides the table, as it is here, into stretches of so many rows. A peer digests the same stretches and says which differ.</summary>
    public static IEnumerable<RangeDigest> Ranges(IReadView view, TableDefinition table, DigestForm form, int rowsPerRange)
    {
        RangeDigest range;
        RecordKey? after = null;
        do
        {
            range = Walk(view, table, form, after, null, rowsPerRange);
            after = range.UpTo;
            yield return range;
        }
        while (after is not null);
    }

    /// <summary>Digests rows up to a key, or until so many rows were seen. In the second case the last of them ends the stretch.</summary>
    private static RangeDigest Walk(IReadView view, TableDefinition table, DigestForm form, RecordKey? after, RecordKey? upTo, long maxRows)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new ArrayBufferWriter<byte>(4096);
        using var rows = view.ScanRows(table, after);
        var (seen, count) = (0L, 0L);
        var times = 0UL;
        RecordKey? end = null;
        while (end is null && rows.MoveNext())
        {
            if (upTo is { } last && rows.Key.CompareTo(last) > 0) break;
            if (++seen == maxRows) end = new RecordKey(rows.Key.Span.ToArray());
            if (!Counts(rows.Row, form, view.Now)) continue;
            Append(buffer, rows.Key, rows.Row, form, RowRules.Of(table));
            if (ExpiryRule.Bounded(rows.Row.ExpiresAt) is { } time) times += StableHash.Mix(StableHash.Of(rows.Key.Span) ^ BitConverter.DoubleToUInt64Bits(time));
            count++;
            if (buffer.WrittenCount < 32 * 1024) continue;
            hash.AppendData(buffer.WrittenSpan);
            buffer.ResetWrittenCount();
        }

        hash.AppendData(buffer.WrittenSpan);
        return new RangeDigest(after, end, count, Convert.ToHexStringLower(hash.GetHashAndReset())) { Times = times.ToString("x16", CultureInfo.InvariantCulture) };
    }

    private static bool Counts(Row row, DigestForm form, double now) =>
        !(row.ExpiresAt <= now) && !row.IsEvicted && (form == DigestForm.Full || row.Exists);

    private static void Append(ArrayBufferWriter<byte> buffer, RecordKey key, Row row, DigestForm form, RowRules rules)
    {
        AppendCounted(buffer, key.Span);
        if (form == DigestForm.Full)
        {
            var latest = row.Latest;
            BinaryPrimitives.WriteDoubleBigEndian(buffer.GetSpan(8), latest.Version);
            buffer.Advance(8);
            AppendCounted(buffer, Encoding.UTF8.GetBytes(latest.Origin.Value));
            buffer.Write([row.Exists ? (byte)1 : (byte)0]);
        }

        if (rules.FingerprintOf(row) is { } print)
        {
            BinaryPrimitives.WriteUInt64BigEndian(buffer.GetSpan(8), print);
            buffer.Advance(8);
        }
        else if (row.Exists) CanonicalValue.Append(Counter.Visible(row), buffer);
    }

    private static void AppendCounted(ArrayBufferWriter<byte> buffer, ReadOnlySpan<byte> bytes)
    {
        BinaryPrimitives.WriteInt32BigEndian(buffer.GetSpan(4), bytes.Length);
        buffer.Advance(4);
        buffer.Write(bytes);
    }
}
