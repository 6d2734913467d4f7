using Harper.Core.Buckets;
using Harper.Core.Configuration;
using Harper.Core.Operations;

namespace Harper.Host.Configuration;

/// <summary>Reads and checks the keys below <c>storage.bucket</c>.</summary>
internal static class BucketKeys
{
    /// <summary>A bucket with the secrets of the configuration.</summary>
    /// <exception cref="OperationError">400: it cannot be used.</exception>
    public static BucketNaming NamingOf(ConfigValues values, string url, double now)
    {
        var (passphrase, file) = (Text(ConfigCatalogue.BucketPassphrase), Text(ConfigCatalogue.BucketPassphraseFile));
        if (passphrase is null == file is null)
            throw OperationError.Bad($"A bucket needs either {ConfigCatalogue.BucketPassphrase.FlatName} or {ConfigCatalogue.BucketPassphraseFile.FlatName}");
        try
        {
            passphrase ??= File.ReadAllText(file!).TrimEnd('\r', '\n');
        }
        catch (Exception unread) when (unread is IOException or UnauthorizedAccessException)
        {
            throw OperationError.Bad($"{ConfigCatalogue.BucketPassphraseFile.Path} cannot be read: {unread.Message}");
        }

        return new BucketNaming(url, passphrase, Text(ConfigCatalogue.BucketKeyId), Text(ConfigCatalogue.BucketSecretKey), now).Checked();

        string? Text(ConfigKey key) => values.Get<string>(key) is { Length: > 0 } text ? text : null;
    }

    /// <summary>Null: the configuration names no bucket.</summary>
    public static BucketNaming? NamingOf(ConfigValues values, double now) =>
        values.Get<string>(ConfigCatalogue.BucketUrl) is { Length: > 0 } url ? NamingOf(values, url, now) : null;

    /// <summary>The secrets are checked by the start, because other commands read the configuration without them.</summary>
    public static void Check(ConfigValues values, List<string> errors)
    {
        if (values.Get<TimeSpan>(ConfigCatalogue.BucketRetention) < TimeSpan.FromSeconds(1))
            errors.Add($"{ConfigCatalogue.BucketRetention.Path} must be a time such as 7d");
        try
        {
            if (values.Get<string>(ConfigCatalogue.BucketUrl) is { Length: > 0 } url) _ = BucketAddress.Parse(url);
        }
        catch (OperationError wrong)
        {
            errors.Add($"{ConfigCatalogue.BucketUrl.Path} ({values.SourceOf(ConfigCatalogue.BucketUrl)}): {wrong.Message}");
        }
    }
}
