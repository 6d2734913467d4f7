using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Org.BouncyCastle.Crypto.Generators;
using Org.BouncyCastle.Crypto.Parameters;

namespace Harper.Host.Security;

/// <summary>How new passwords are stored (<c>authentication.hashFunction</c>).</summary>
internal enum PasswordAlgorithm { Pbkdf2, Argon2id }

/// <summary>
/// Salted, slow hashes of passwords (R-USR-06). A hash names its algorithm and cost, so that older hashes can be checked after these settings were raised:
/// <c>pbkdf2-sha512$220000$salt$hash</c>, <c>argon2id$19456$2$1$salt$hash</c> (KiB, passes, lanes; the costs that OWASP asks for).
/// </summary>
internal static class PasswordHasher
{
    private const string Pbkdf2 = "pbkdf2-sha512";
    private const string Argon2 = "argon2id";
    private const int MaxRounds = 10_000_000;

    /// <summary>What releases up to 0.3.0 store. A seed with such a hash must still be able to prove itself.</summary>
    private const int MinRounds = 210_000;

    private const int MemoryKiB = 19_456;
    private const int MaxMemoryKiB = 262_144;
    private const int Passes = 2;
    private const int Lanes = 1;
    private const int SaltBytes = 16;
    private const int HashBytes = 32;

    /// <summary>The cost of new hashes. No setting changes it; only the specs lower it, for the hundreds of nodes in their own process.</summary>
    public static int Rounds { get; set; } = 220_000;

    public static string Hash(string password, PasswordAlgorithm algorithm = PasswordAlgorithm.Pbkdf2)
    {
        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        var hash = algorithm == PasswordAlgorithm.Argon2id
            ? DeriveArgon2(password, salt, MemoryKiB, Passes, Lanes, HashBytes)
            : DerivePbkdf2(password, salt, Rounds, HashBytes);
        return Recipe(algorithm, salt) + Convert.ToBase64String(hash);
    }

    public static string Recipe(PasswordAlgorithm algorithm, byte[] salt) => (algorithm == PasswordAlgorithm.Argon2id
        ? string.Create(CultureInfo.InvariantCulture, $"{Argon2}${MemoryKiB}${Passes}${Lanes}")
        : string.Create(CultureInfo.InvariantCulture, $"{Pbkdf2}${Rounds}")) + $"${Convert.ToBase64String(salt, 0, SaltBytes)}$";

    /// <summary>
    /// Compares hashes in constant time. False if the stored text is no hash of this class: such a user cannot log in until the password is set anew.
    /// </summary>
    public static bool Verify(string password, string stored)
    {
        var parts = stored.Split('$');
        if (parts.Length < 4 || !TryReadCost(parts, out var cost)) return false;
        Span<byte> salt = stackalloc byte[64], expected = stackalloc byte[128];
        if (!Convert.TryFromBase64String(parts[^2], salt, out var saltLength) || !Convert.TryFromBase64String(parts[^1], expected, out var hashLength)
            || hashLength is < 4 || saltLength < 8) return false;
        var derived = parts[0] == Argon2
            ? DeriveArgon2(password, salt[..saltLength].ToArray(), cost[0], cost[1], cost[2], hashLength)
            : DerivePbkdf2(password, salt[..saltLength].ToArray(), cost[0], hashLength);
        return CryptographicOperations.FixedTimeEquals(derived, expected[..hashLength]);
    }

    /// <summary>Whether the hash has another algorithm than new ones, or too low a cost.</summary>
    public static bool IsOutdated(string stored, PasswordAlgorithm algorithm)
    {
        var parts = stored.Split('$');
        if (!TryReadCost(parts, out var cost)) return true;
        return algorithm == PasswordAlgorithm.Argon2id
            ? parts[0] != Argon2 || cost[0] < MemoryKiB || cost[1] < Passes
            : parts[0] != Pbkdf2 || cost[0] < Math.Min(Rounds, MinRounds);
    }

    /// <summary>Whether a new hash would be stronger. Argon2id is never given up, so nodes with different settings do not undo each other's work.</summary>
    public static bool IsWeakerThanNew(string stored, PasswordAlgorithm algorithm) => algorithm == PasswordAlgorithm.Argon2id
        ? IsOutdated(stored, algorithm)
        : AlgorithmOf(stored) == Pbkdf2 && TryReadCost(stored.Split('$'), out var cost) && cost[0] < Rounds;

    /// <summary>The algorithm, cost and salt of a hash, which say nothing about the password.</summary>
    public static string RecipeOf(string stored) => stored[..(stored.LastIndexOf('$') + 1)];

    /// <summary>The hash that another node stores for the password; null: its recipe is unreadable, or so cheap that it would help to guess.</summary>
    public static string? HashBy(string recipe, string password)
    {
        var (parts, salt) = (recipe.Split('$'), new byte[SaltBytes]);
        if (parts.Length < 4 || !TryReadCost(parts, out var cost) || !Convert.TryFromBase64String(parts[^2], salt, out var length) || length < SaltBytes
            || IsOutdated(recipe, parts[0] == Argon2 ? PasswordAlgorithm.Argon2id : PasswordAlgorithm.Pbkdf2)) return null;
        return recipe + Convert.ToBase64String(
            parts[0] == Argon2 ? DeriveArgon2(password, salt, cost[0], cost[1], cost[2], HashBytes) : DerivePbkdf2(password, salt, cost[0], HashBytes));
    }

    public static string AlgorithmOf(string stored) => stored.Split('$', 2)[0];

    /// <summary>Takes as long as verifying a password, because an unknown user must not get a faster answer than a known one.</summary>
    public static void Waste(string password, PasswordAlgorithm algorithm) => Hash(password, algorithm);

    /// <summary>A quick keyed hash that stands for a verified password in memory. The key ends with the process.</summary>
    public static UInt128 Fingerprint(string password, string stored, ReadOnlySpan<byte> key)
    {
        Span<byte> hash = stackalloc byte[HMACSHA256.HashSizeInBytes];
        HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(stored + '\0' + password), hash);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }

    /// <summary>
    /// Reads the numbers between the name and the salt. Returns false if they ask for more than this node is ready to compute, so that a row that was tampered
    /// with cannot stop it.
    /// </summary>
    private static bool TryReadCost(string[] parts, out int[] cost)
    {
        cost = [];
        var numbers = new List<int>();
        foreach (var part in parts.AsSpan()[1..^Math.Min(2, parts.Length - 1)])
        {
            if (!int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number < 1) return false;
            numbers.Add(number);
        }
        cost = [.. numbers];
        return parts[0] switch
        {
            Pbkdf2 => cost is [<= MaxRounds],
            Argon2 => cost is [<= MaxMemoryKiB and >= 8, <= 100, <= 16] && cost[0] >= 8 * cost[2],
            _ => false,
        };
    }

    private static byte[] DerivePbkdf2(string password, byte[] salt, int rounds, int bytes) =>
        Rfc2898DeriveBytes.Pbkdf2(password, salt, rounds, HashAlgorithmName.SHA512, bytes);

    private static byte[] DeriveArgon2(string password, byte[] salt, int memoryKiB, int passes, int lanes, int bytes)
    {
        var argon2 = new Argon2BytesGenerator();
        argon2.Init(new Argon2Parameters.Builder(Argon2Parameters.Argon2id).WithVersion(Argon2Parameters.Version13)
            .WithSalt(salt).WithMemoryAsKB(memoryKiB).WithIterations(passes).WithParallelism(lanes).Build());
        var hash = new byte[bytes];
        // Stored hashes of the empty password are those of one zero byte.
        argon2.GenerateBytes(password.Length == 0 ? new byte[1] : Encoding.UTF8.GetBytes(password), hash);
        return hash;
    }
}
