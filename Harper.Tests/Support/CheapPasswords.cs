using System.Runtime.CompilerServices;
using Harper.Core.Buckets;
using Harper.Host.Security;

namespace Harper.Tests.Support;

/// <summary>Hashing passwords would take a sixth of the quick run. Node processes keep the real cost.</summary>
internal static class CheapPasswords
{
    /// <summary>A hash of no password. Checking it holds a place of the verifier for half a second or more.</summary>
    public const string SlowHash = "pbkdf2-sha512$1000000$AAAAAAAAAAAAAAAAAAAAAA==$AAAAAAAAAAAAAAAAAAAAAA==";

    public static int RealRounds { get; private set; }

    [ModuleInitializer]
    public static void Use() => (RealRounds, PasswordHasher.Rounds, ObjectSeal.Cost) = (PasswordHasher.Rounds, 1_000, 10);
}
