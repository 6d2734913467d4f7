using System.Security.Cryptography;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Crypto.Utilities;
using Org.BouncyCastle.Security;

namespace Harper.Host.Security;

/// <summary>Makes keys for <c>ssh</c> with Bouncy Castle, because .NET has neither Ed25519 nor the key files of OpenSSH.</summary>
internal static class SshKeys
{
    public static string Generate() =>
        PemEncoding.WriteString("OPENSSH PRIVATE KEY", OpenSshPrivateKeyUtilities.EncodePrivateKey(new Ed25519PrivateKeyParameters(new SecureRandom()))) + "\n";
}
