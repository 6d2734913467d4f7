using Harper.Core.Operations;
using Harper.Core.Outside;

namespace Harper.Core.Buckets;

/// <summary>Where a bucket is: <c>s3://BUCKET/PREFIX?endpoint=URL&amp;region=NAME</c>, or <c>file:///FOLDER</c>.</summary>
/// <param name="Bucket">Null: it is a folder.</param>
/// <param name="Path">The folder, or what the names of the objects begin with.</param>
internal sealed record BucketAddress(string? Bucket, string Path, string? Endpoint, string? Region, bool? PathStyle)
{
    private static readonly string[] Options = ["endpoint", "region", "pathStyle"];

    /// <exception cref="OperationError">400. The text is not repeated, because it may hold credentials.</exception>
    public static BucketAddress Parse(string text)
    {
        if (!text.Contains("://", StringComparison.Ordinal) || !Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Fragment.Length > 0) throw Wrong();
        if (url is { Scheme: "file", Host: "", Query: "" }) return new BucketAddress(null, url.LocalPath, null, null, null);
        if (url is not { Scheme: "s3", Host.Length: > 0, UserInfo: "", IsDefaultPort: true }) throw Wrong();

        var options = new Dictionary<string, string>();
        foreach (var option in url.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries))
            if (option.Split('=', 2) is not [var name, var value] || !Options.Contains(name) || !options.TryAdd(name, Uri.UnescapeDataString(value)))
                throw OperationError.Bad($"The URL of a bucket takes only the options {string.Join(", ", Options)}");
        var (endpoint, style) = (options.GetValueOrDefault("endpoint"), options.GetValueOrDefault("pathStyle"));
        if (endpoint is not null && OutboundPolicy.ProblemOf(endpoint) is { } problem) throw OperationError.Bad($"The endpoint of the bucket: {problem}");
        if (style is not (null or "true" or "false")) throw OperationError.Bad("pathStyle in the URL of a bucket must be true or false");
        var prefix = Uri.UnescapeDataString(url.AbsolutePath).Trim('/');
        return new(url.Host, prefix.Length == 0 ? "" : prefix + "/", endpoint, options.GetValueOrDefault("region"), style is null ? null : style == "true");
    }

    private static OperationError Wrong() => OperationError.Bad(
        "The URL of a bucket is s3://BUCKET/PREFIX, s3://BUCKET/PREFIX?endpoint=https://SERVER or file:///FOLDER, without credentials");
}

/// <summary>A bucket with all that is needed to use it, as operators give it and nodes pass it on.</summary>
/// <param name="Url">Null: the cluster has no bucket any more.</param>
/// <param name="Changed">When it was named. The newest counts.</param>
internal sealed record BucketNaming(string? Url, string? Passphrase, string? AccessKeyId, string? SecretAccessKey, double Changed)
{
    private const int ShortestPassphrase = 12;

    /// <summary>Another node has named it.</summary>
    public bool IsFromPeer { get; init; }

    /// <summary>It was named as one inside the strict places of this node.</summary>
    public bool IsInPlace { get; init; }

    /// <exception cref="OperationError">400: it cannot be used.</exception>
    public BucketNaming Checked()
    {
        if (Url is null) return this;
        _ = BucketAddress.Parse(Url);
        if (Passphrase is not { Length: >= ShortestPassphrase })
            throw OperationError.Bad($"A bucket needs a passphrase of at least {ShortestPassphrase} characters. Keep it outside the cluster");
        return AccessKeyId is null == SecretAccessKey is null ? this
            : throw OperationError.Bad("Give both the id of the access key and its secret, or neither");
    }

    public bool IsSame(BucketNaming? other) => other is not null && this == other with { Changed = Changed, IsFromPeer = IsFromPeer };

    /// <summary>Without the secrets.</summary>
    public override string ToString() => Url ?? "no bucket";
}
