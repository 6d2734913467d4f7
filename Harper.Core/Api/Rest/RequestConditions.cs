using System.Collections.Immutable;
using System.Globalization;
using Harper.Core.Transactions;

namespace Harper.Core.Rest;

/// <summary>What follows from the conditions of a request (RFC 9110, 13.2).</summary>
public enum ConditionOutcome : byte { GoOn, NotModified, Failed }

/// <summary>The conditions in the headers of a request, which refer to the version of the record that the client knows.</summary>
/// <param name="Match">The strong tags in <c>If-Match</c>. Empty: the header is <c>*</c>. Null: there is no such header.</param>
/// <param name="NoneMatch">All tags in <c>If-None-Match</c>; empty and null mean the same as above.</param>
/// <param name="ModifiedSince">The time in <c>If-Modified-Since</c>, in milliseconds since 1970.</param>
/// <param name="UnmodifiedSince">The time in <c>If-Unmodified-Since</c>, in milliseconds since 1970.</param>
public sealed record RequestConditions(ImmutableArray<string>? Match, ImmutableArray<string>? NoneMatch, double? ModifiedSince, double? UnmodifiedSince)
{
    public static readonly RequestConditions None = new(null, null, null, null);

    /// <summary>
    /// Separates a tag from the name of its content type, if that is not JSON: <c>"…:cbor"</c>. Writes ignore the name, because they concern the record,
    /// whatever form it was read in.
    /// </summary>
    public const char FormMark = ':';

    private static readonly string[] DateForms = ["r", "dddd, dd-MMM-yy HH:mm:ss 'GMT'", "ddd MMM d HH:mm:ss yyyy"];

    /// <summary>Reads the conditions from the headers; null: there is no such header. A header with an invalid date is ignored (RFC 9110, 13.1.3).</summary>
    public static RequestConditions Parse(string? match, string? noneMatch, string? modifiedSince, string? unmodifiedSince) =>
        match is null && noneMatch is null && modifiedSince is null && unmodifiedSince is null
            ? None
            : new RequestConditions(Tags(match, strong: true), Tags(noneMatch, strong: false), Date(modifiedSince), Date(unmodifiedSince));

    /// <summary>Checks the conditions against a record or a collection that exists.</summary>
    /// <param name="tag">The tag of the answer that would be sent, without quotes. Null: it has none, so only <c>*</c> matches.</param>
    /// <param name="modified">When it last changed, in milliseconds since 1970. Null: that is unknown, so dates are ignored.</param>
    public ConditionOutcome OfRead(string? tag, double? modified)
    {
        if (this == None) return ConditionOutcome.GoOn;
        if (Match is { } match ? !Names(match, tag) : Second(modified) > UnmodifiedSince) return ConditionOutcome.Failed;
        var isKnown = NoneMatch is { } none ? Names(none, tag) : Second(modified) <= ModifiedSince;
        return isKnown ? ConditionOutcome.NotModified : ConditionOutcome.GoOn;
    }

    /// <summary>Returns the condition for a request that writes; null: it writes in any case.</summary>
    /// <param name="seen">The attributes that this caller's tags are computed from; null: all.</param>
    public WriteCondition? OfWrite(ImmutableArray<string>? seen)
    {
        if (Match is null && NoneMatch is null && UnmodifiedSince is null) return null;
        return new WriteCondition
        {
            Match = Plain(Match), NoneMatch = Plain(NoneMatch), Seen = seen,
            // The header has whole seconds, so a change within its second may be one that the client has not seen.
            UnmodifiedSince = UnmodifiedSince is { } since ? Math.BitDecrement(since) : null,
        };
    }

    /// <summary>Writes a time in the form of HTTP headers.</summary>
    public static string DateText(double milliseconds) => DateTime.UnixEpoch.AddSeconds(Math.Floor(milliseconds / 1000)).ToString("r", CultureInfo.InvariantCulture);

    private static double? Second(double? milliseconds) => milliseconds is { } time ? Math.Floor(time / 1000) * 1000 : null;

    private static bool Names(ImmutableArray<string> tags, string? tag) => tags.IsEmpty || tag is not null && tags.Contains(tag);

    private static ImmutableArray<string>? Plain(ImmutableArray<string>? tags) =>
        tags is not { } given ? null : [.. given.Select(tag => tag.IndexOf(FormMark, StringComparison.Ordinal) is var mark and >= 0 ? tag[..mark] : tag)];

    private static ImmutableArray<string>? Tags(string? header, bool strong)
    {
        if (header is null) return null;
        if (header.Trim() == "*") return [];
        var tags = ImmutableArray.CreateBuilder<string>();
        var rest = header.AsSpan();
        while (rest.IndexOf('"') is var open and >= 0)
        {
            var weak = rest[..open].TrimEnd().EndsWith("W/", StringComparison.Ordinal);
            rest = rest[(open + 1)..];
            if (rest.IndexOf('"') is not (var close and >= 0)) break;
            if (!weak || !strong) tags.Add(rest[..close].ToString());
            rest = rest[(close + 1)..];
        }
        // A header without a readable tag matches nothing. An empty list would match any record.
        if (tags.Count == 0) tags.Add("");
        return tags.ToImmutable();
    }

    private static double? Date(string? header) =>
        header is not null && DateTimeOffset.TryParseExact(header.Trim(), DateForms, CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal | DateTimeStyles.AllowInnerWhite, out var date)
            ? (date.UtcDateTime - DateTime.UnixEpoch).TotalMilliseconds : null;
}
