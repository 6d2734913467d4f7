using System.Text.Json;
using Harper.Core.Operations;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>An object in S3 or in a server that speaks its protocol, with the credentials to reach it.</summary>
public sealed class ObjectPlace
{
    private const string DefaultRegion = "us-east-1";

    public required string Bucket { get; init; }

    public required string Key { get; init; }

    public required string Region { get; init; }

    /// <summary>The URL of a server other than Amazon's; null: Amazon's server for the region.</summary>
    public string? Endpoint { get; init; }

    /// <summary>Whether the bucket stands in the path and not in the host name; null: for servers other than Amazon's.</summary>
    internal bool? ForcePathStyle { get; init; }

    public required string AccessKeyId { get; init; }

    public required string SecretAccessKey { get; init; }

    /// <summary>Belongs to temporary credentials, which end after some hours.</summary>
    public string? SessionToken { get; init; }

    /// <summary>Without the credentials, for logs and messages.</summary>
    public override string ToString() => $"s3://{Bucket}/{Key}";

    public ObjectPlace WithKey(string key) => new()
    {
        Bucket = Bucket, Key = key, Region = Region, Endpoint = Endpoint, AccessKeyId = AccessKeyId, SecretAccessKey = SecretAccessKey, SessionToken = SessionToken,
        ForcePathStyle = ForcePathStyle,
    };

    /// <summary>Reads the field <c>s3</c>. Credentials come only from the call, never from this node's environment.</summary>
    internal static ObjectPlace Parse(FieldCheck check)
    {
        var none = new ObjectPlace { Bucket = "", Key = "", Region = "", AccessKeyId = "", SecretAccessKey = "" };
        if (check.Fields.Element("s3") is not { ValueKind: JsonValueKind.Object } s3)
        {
            check.Problem(check.Fields.Has("s3") ? "'s3' must be an object" : "'s3' is required");
            return none;
        }
        var endpoint = Text("endpoint", isRequired: false);
        if (endpoint is not null && !(Uri.TryCreate(endpoint, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" && url.UserInfo.Length == 0))
            check.Problem("'s3.endpoint' must be a URL of http or https without credentials");
        var style = s3.TryGetProperty("force_path_style", out var given) ? given.ValueKind : JsonValueKind.Null;
        if (style is not (JsonValueKind.True or JsonValueKind.False or JsonValueKind.Null)) check.Problem("'s3.force_path_style' must be true or false");
        return new ObjectPlace
        {
            ForcePathStyle = style == JsonValueKind.Null ? null : style == JsonValueKind.True,
            AccessKeyId = Text("aws_access_key_id")!, SecretAccessKey = Text("aws_secret_access_key")!, Bucket = Text("bucket")!, Key = Text("key")!,
            Region = Text("region", isRequired: endpoint is null) ?? DefaultRegion, Endpoint = endpoint, SessionToken = Text("aws_session_token", isRequired: false),
        };

        string? Text(string name, bool isRequired = true)
        {
            if (s3.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String && value.GetString() is { Length: > 0 } text) return text;
            if (isRequired) check.Problem($"'s3.{name}' is required");
            return isRequired ? "" : null;
        }
    }
}
