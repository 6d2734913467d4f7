using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Harper.Core.Buckets;
using Harper.Host.Security;

namespace Harper.Host.Buckets;

/// <summary>
/// Remembers when a start first saw the keys of a bucket, so that a restart overrules no later command on the other nodes. The keys include the passphrase, so
/// the file has only a slow, salted hash of them.
/// </summary>
internal sealed class ConfiguredSince(string folder)
{
    private readonly string _file = Path.Combine(folder, "configured");

    public double TimeOf(BucketNaming naming, double now)
    {
        // Version 0.2 stored the SHA-256 of exactly this text.
        var keys = JsonSerializer.Serialize(
            new { naming.Url, naming.Passphrase, naming.AccessKeyId, naming.SecretAccessKey, Changed = 0, IsFromPeer = false, IsInPlace = false });
        var since = now;
        if (File.Exists(_file) && File.ReadAllText(_file).Split(' ') is [var hash, var time]
            && double.TryParse(time, CultureInfo.InvariantCulture, out var first))
        {
            if (PasswordHasher.Verify(keys, hash)) return first;
            if (hash == Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(keys)))) since = first;
        }

        Directory.CreateDirectory(folder);
        PrivateFiles.Write(_file, string.Create(CultureInfo.InvariantCulture, $"{PasswordHasher.Hash(keys)} {since:R}"));
        return since;
    }

    public void Forget()
    {
        if (File.Exists(_file)) File.Delete(_file);
    }
}
