using Harper.Core.Outside;

namespace Harper.Core.Operations;

/// <summary>
/// Removes the secrets from an operation before it is logged or shown (invariant 12): fields whose names tell that they hold secrets, and credentials within
/// URLs. This is the only list of such fields.
/// </summary>
public static class OperationSecrets
{
    public const string Hidden = "*****";

    private static readonly string[] Secrets = ["password", "passphrase", "token", "authorization", "secret", "key", "payload", "csr", "cert"];

    /// <summary>Fields that are hidden as a whole, since their parts can have any names: headers, accounts and commands.</summary>
    private static readonly string[] Whole = ["passthrough_headers", "s3", "install_command"];

    /// <summary>Fields that are no secrets although their names contain "key".</summary>
    private static readonly string[] Harmless = ["primary_key"];

    public static OperationFields Without(OperationFields fields)
    {
        foreach (var name in fields.All.Keys.ToArray())
        {
            if (IsSecret(name)) fields = fields.With(name, Hidden);
            else if (name == "package") fields = fields.With(name, Components.PackageAddress.WithoutSecrets(fields.Text(name) ?? ""));
            else if (name.Contains("url", StringComparison.OrdinalIgnoreCase)) fields = fields.With(name, OutsideUrl.Shown(fields.Text(name) ?? ""));
        }
        return fields;
    }

    private static bool IsSecret(string name) =>
        Whole.Contains(name) || (!Harmless.Contains(name) && Secrets.Any(secret => name.Contains(secret, StringComparison.OrdinalIgnoreCase)));
}
