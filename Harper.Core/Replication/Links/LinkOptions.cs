using System.Text.Json;
using Harper.Core.Configuration;
using static Harper.Core.Json.JsonMembers;

namespace Harper.Core.Links;

/// <summary>The numbers are those of the wire.</summary>
internal enum LinkCompression { Auto = 0, Always = 1, Never = 2 }

/// <summary>What an operator has said about the link with one peer, by a route or by an operation. Null: nothing was said.</summary>
/// <param name="RateLimit">Bytes a second in each direction; 0: no limit.</param>
internal sealed record LinkOptions(bool? Paused = null, long? RateLimit = null, LinkCompression? Compression = null)
{
    /// <summary>Below this rate one message would take so long that the session seemed stuck.</summary>
    public const long LeastRate = 10_000;

    public static readonly LinkOptions None = new();

    public static readonly string[] Fields = ["paused", "rateLimit", "rate_limit", "compression"];

    public bool IsPaused => Paused == true;

    public long Rate => RateLimit ?? 0;

    /// <summary>These options, and those of <paramref name="below"/> where these say nothing.</summary>
    public LinkOptions Over(LinkOptions below) => new(Paused ?? below.Paused, RateLimit ?? below.RateLimit, Compression ?? below.Compression);

    /// <summary>Only what differs from the route is kept, so that an operation which undoes another leaves the route in charge again.</summary>
    public LinkOptions Beyond(LinkOptions route) =>
        new(Paused == route.IsPaused ? null : Paused, RateLimit == route.Rate ? null : RateLimit, Compression == route.Compression ? null : Compression);

    public static string NameOf(LinkCompression compression) => compression.ToString().ToLowerInvariant();

    public static LinkCompression? CompressionOf(string? name) => name switch
    {
        "auto" => LinkCompression.Auto,
        "always" => LinkCompression.Always,
        "never" => LinkCompression.Never,
        _ => null,
    };

    /// <summary>Reads the members of a route or an operation. Returns what is wrong with them, or null.</summary>
    public static string? TryParse(JsonElement holder, out LinkOptions options)
    {
        options = None;
        if (Find(holder, "paused") is { } paused)
        {
            if (paused.ValueKind is not (JsonValueKind.True or JsonValueKind.False)) return "'paused' must be true or false";
            options = options with { Paused = paused.GetBoolean() };
        }

        if ((Find(holder, "rateLimit") ?? Find(holder, "rate_limit")) is { } rate)
        {
            var text = rate.ValueKind == JsonValueKind.String ? rate.GetString()! : rate.GetRawText();
            if (!ByteSizes.TryRead(text, 1000, out var bytes) || bytes is not (0 or >= LeastRate))
                return "the rate limit must be bytes a second, such as 500000 or '2MB', and at least 10kB; or 0 for none";
            options = options with { RateLimit = bytes };
        }

        if (Find(holder, "compression") is null) return null;
        options = options with { Compression = CompressionOf(Text(holder, "compression")) };
        return options.Compression is null ? "'compression' must be 'auto', 'always' or 'never'" : null;
    }

    public void WriteMembers(Utf8JsonWriter writer)
    {
        if (Paused is { } paused) writer.WriteBoolean("paused", paused);
        if (RateLimit is { } rate) writer.WriteNumber("rateLimit", rate);
        if (Compression is { } compression) writer.WriteString("compression", NameOf(compression));
    }
}
