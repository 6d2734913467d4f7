using System.Text.RegularExpressions;
using Npgsql;

namespace Harper.Migrate;

/// <summary>A libpq connection URL. Errors never quote it, because any part of a malformed URL may be the password.</summary>
internal sealed partial class ServerUrl
{
    private static readonly string[] Parameters = ["host", "port", "user", "password", "sslmode", "sslrootcert", "sslcert", "sslkey", "connect_timeout"];
    private static readonly string[] SslModes = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"];

    private readonly Dictionary<string, string> _values = [];

    /// <param name="option">The command-line option, for errors.</param>
    public ServerUrl(string url, string option)
    {
        var parts = Url().Match(url);
        var malformed = new MigrationException($"{option} needs a URL such as postgres://user:password@host:5432/database. Percent-encode special characters.");
        if (!parts.Success) throw malformed;
        foreach (var name in (string[])["user", "password", "dbname"])
        {
            if (parts.Groups[name].Length > 0) _values[name] = Uri.UnescapeDataString(parts.Groups[name].Value);
        }

        var hosts = parts.Groups["hosts"].Value.Split(',').Select(host => HostAndPort().Match(host)).ToList();
        if (hosts.Exists(host => !host.Success)) throw malformed;
        _values["host"] = string.Join(',', hosts.Select(host => Uri.UnescapeDataString(host.Groups["host"].Value)));
        _values["port"] = string.Join(',', hosts.Select(host => host.Groups["port"].Success ? host.Groups["port"].Value : "5432"));
        foreach (var parameter in parts.Groups["query"].Value.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            if (parameter.Split('=', 2) is not [var name, var value] || !Parameters.Contains(name))
                throw new MigrationException($"the URL of {option} accepts only the parameters {string.Join(", ", Parameters)}");
            _values[name] = Uri.UnescapeDataString(value);
        }

        if (Hosts.Contains("") || Hosts.Length != Ports.Length || !Ports.All(port => ushort.TryParse(port, out var number) && number > 0)) throw malformed;
        if (_values.TryGetValue("sslmode", out var mode) && !SslModes.Contains(mode))
            throw new MigrationException($"the sslmode of {option} must be one of {string.Join(", ", SslModes)}");
        if (ConnectTimeout is not (>= 1 and <= 1024)) throw new MigrationException($"the connect_timeout of {option} must be from 1 to 1024 seconds");
    }

    public string? Password => _values.GetValueOrDefault("password");

    public string[] Hosts => _values["host"].Split(',');

    private string[] Ports => _values["port"].Split(',');

    private int ConnectTimeout => int.TryParse(_values.GetValueOrDefault("connect_timeout", "15"), out var seconds) ? seconds : 0;

    private string Addresses => string.Join(',', Hosts.Zip(Ports, (host, port) => host.Contains(':') ? $"[{host}]:{port}" : $"{host}:{port}"));

    public override string ToString() => $"{Addresses}/{_values["dbname"]}";

    public string ForLibpq(bool withPassword) => string.Join(' ',
        from pair in _values
        where withPassword || pair.Key != "password"
        select $"{pair.Key}='{pair.Value.Replace("\\", @"\\").Replace("'", @"\'")}'");

    public NpgsqlConnectionStringBuilder ForNpgsql()
    {
        var mode = Enum.Parse<SslMode>(_values.GetValueOrDefault("sslmode", "prefer").Replace("-", ""), ignoreCase: true);
        var authority = _values.GetValueOrDefault("sslrootcert");
        return new NpgsqlConnectionStringBuilder
        {
            Host = Hosts is [var only] ? only : Addresses,
            Port = int.Parse(Ports[0]),
            Database = _values["dbname"],
            Username = _values.GetValueOrDefault("user"),
            Password = Password,
            Timeout = ConnectTimeout,

            // libpq verifies the certificate in this case, and Npgsql would not.
            SslMode = mode == SslMode.Require && authority is not null ? SslMode.VerifyCA : mode,
            RootCertificate = authority,
            SslCertificate = _values.GetValueOrDefault("sslcert"),
            SslKey = _values.GetValueOrDefault("sslkey"),
        };
    }

    [GeneratedRegex(@"^postgres(ql)?://((?<user>[^:/?]*)(:(?<password>[^/?]*))?@)?(?<hosts>[^/?@]*)/(?<dbname>[^/?@]+)(\?(?<query>[^@]*))?$")]
    private static partial Regex Url();

    [GeneratedRegex(@"^(\[(?<host>[^\]]+)\]|(?<host>[^:]*))(:(?<port>[0-9]+))?$")]
    private static partial Regex HostAndPort();
}
