using System.Data.Common;

namespace Harper.Client;

/// <summary>Reads <c>Urls=http://one:9925,http://two:9925;Username=admin;Password=...</c>. Its errors never quote it, because it holds a password.</summary>
internal static class ConnectionString
{
    public static void Apply(string text, HarperClientOptions options)
    {
        var parts = new DbConnectionStringBuilder { ConnectionString = text };
        if (Take("Urls") is { } urls) options.Urls = [.. urls.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)];
        if (Take("TrustedHosts") is { } hosts)
            options.TrustedHosts = [.. hosts.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)];
        options.Username = Take("Username") ?? options.Username;
        options.Password = Take("Password") ?? options.Password;
        options.Token = Take("Token") ?? options.Token;
        options.Database = Take("Database") ?? options.Database;
        options.CertificateAuthority = Take("CertificateAuthority") ?? options.CertificateAuthority;
        if (parts.Count > 0)
            throw new ArgumentException(
                "The connection string has a key other than Urls, Username, Password, Token, Database, TrustedHosts and CertificateAuthority");

        string? Take(string key) => parts.TryGetValue(key, out var value) && parts.Remove(key) ? (string)value : null;
    }
}
