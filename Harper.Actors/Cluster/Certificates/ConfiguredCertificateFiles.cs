using System.Collections.Immutable;
using Harper.Actors.Certificates.X509;
using Harper.Actors.Platforms;
using Harper.Core.Certificates;

namespace Harper.Actors.Certificates;

/// <summary>What a configured entry contains now: rows for the table, and the private key.</summary>
/// <param name="Stamp">Changes when any of the files changes.</param>
internal sealed record ConfiguredRows(ImmutableArray<(CertificateRow Row, CertificateFacts Facts)> Rows, string? KeyName, SigningKey? Key, string Stamp);

/// <summary>Reads the files that <c>tls</c> names (R-CFG-26..31).</summary>
internal static class ConfiguredCertificateFiles
{
    /// <summary>Numbers the further CAs of a file that have the same name, as the old and the new one may during a rotation.</summary>
    private const string NumberMark = " #";

    /// <summary>Changes whenever one of the files does.</summary>
    public static string StampOf(ConfiguredCertificate entry) => $"{StampOf(entry.Certificate)}|{StampOf(entry.Authority)}|{StampOf(entry.PrivateKey)}";

    /// <summary>Whether a stored row is a numbered CA that its file no longer contains.</summary>
    public static bool IsReplaced(CertificateRow stored, ConfiguredRows loaded) => stored is { IsAuthority: true, IsSelfSigned: false }
        && loaded.Rows.Any(each => stored.Name.StartsWith(each.Row.Name + NumberMark, StringComparison.Ordinal))
        && loaded.Rows.All(each => each.Row.Name != stored.Name);

    /// <exception cref="InvalidOperationException">A file is missing, unreadable, or does not fit the others.</exception>
    public static ConfiguredRows Read(ConfiguredCertificate entry, IEnumerable<ConfiguredCertificate> all)
    {
        var stamp = StampOf(entry);
        var rows = ImmutableArray.CreateBuilder<(CertificateRow, CertificateFacts)>();
        SigningKey? key = null;
        string? keyName = null;
        if (entry.PrivateKey is { } written)
        {
            // Every Kubernetes secret calls its key tls.key.
            var isAmbiguous = all.Any(other => other.PrivateKey != written && Path.GetFileName(other.PrivateKey) == Path.GetFileName(written));
            keyName = ConfiguredCertificate.IsPem(written) || isAmbiguous ? $"({entry.Key})" : Path.GetFileName(written);
            key = SigningKey.FromPem(Text(entry.Key + ".privateKey", written))
                ?? throw new InvalidOperationException($"{entry.Key}.privateKey is no unencrypted private key in PEM form (RSA or EC)");
        }
        if (entry.Certificate is { } leaf)
        {
            var certificates = All(entry.Key + ".certificate", leaf);
            var facts = CertificateReader.FactsOf(certificates[0]);
            if (key is null) throw new InvalidOperationException($"{entry.Key}.certificate needs {entry.Key}.privateKey beside it");
            if (facts.KeyFingerprint != key.Fingerprint)
                throw new InvalidOperationException($"{entry.Key}.privateKey is not the key of {entry.Key}.certificate");
            var name = facts.MainName ?? throw new InvalidOperationException($"{entry.Key}.certificate names nobody: it has neither a common name nor an alternative name");
            rows.Add((new CertificateRow(name, CertificateReader.WithoutKeys(Text(entry.Key, leaf)))
            {
                PrivateKeyName = keyName, Uses = entry.Uses, Hosts = entry.Hosts, Ciphers = entry.Ciphers, FileTime = TimeOf(leaf), IsSelfSigned = false,
            }, facts));
        }
        if (entry.Authority is { } authority)
        {
            var counts = new Dictionary<string, int>();
            foreach (var certificate in All(entry.Key + ".certificateAuthority", authority))
            {
                var facts = CertificateReader.FactsOf(certificate);
                var name = facts.MainName ?? facts.Subject;
                var number = counts[name] = counts.GetValueOrDefault(name) + 1;
                rows.Add((new CertificateRow(number == 1 ? name : $"{name}{NumberMark}{number}", CertificateReader.ToPem(certificate))
                {
                    IsAuthority = true, FileTime = TimeOf(authority), IsSelfSigned = false, Uses = entry.Uses,
                }, facts));
            }
        }
        return new ConfiguredRows(rows.ToImmutable(), keyName, key, stamp);
    }

    private static ImmutableArray<System.Security.Cryptography.X509Certificates.X509Certificate2> All(string key, string value)
    {
        var all = CertificateReader.ReadAll(Text(key, value));
        return all.IsEmpty ? throw new InvalidOperationException($"{key} holds no certificate in PEM form") : all;
    }

    private static string Text(string key, string value)
    {
        if (ConfiguredCertificate.IsPem(value)) return value;
        try
        {
            return File.ReadAllText(value);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new InvalidOperationException($"{key} cannot be read: {failure.Message}");
        }
    }

    /// <summary>The text counts too, because some tools give every file the same time, and a renewal often keeps the length.</summary>
    private static string StampOf(string? value)
    {
        if (value is null || ConfiguredCertificate.IsPem(value) || FileVersion.Of(value) is not { } version) return "-";
        try
        {
            return $"{version.WrittenUtc.Ticks}:{File.ReadAllText(value).GetHashCode(StringComparison.Ordinal)}";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return "-";
        }
    }

    private static double? TimeOf(string value) => !ConfiguredCertificate.IsPem(value) && FileVersion.Of(value) is { } version
        ? Math.Floor((version.WrittenUtc - DateTime.UnixEpoch).TotalMilliseconds) : null;
}
