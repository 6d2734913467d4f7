using System.Collections.Concurrent;
using System.Security.Cryptography;
using Harper.Core.Operations;

namespace Harper.Host.Security;

/// <summary>
/// Checks passwords, a few at once and with a bounded queue, so that a flood of log-ins cannot take the whole processor. It remembers a verified password
/// together with the stored hash that it matched, so a password that was changed, or that of a removed user, no longer matches (R-OPS-12). Each use extends the
/// memory: the stored hash is compared every time, and hashing again would stall a busy client for a tenth of a second.
/// </summary>
internal sealed class PasswordVerifier(TimeSpan memory, TimeProvider time, PasswordAlgorithm algorithm = PasswordAlgorithm.Pbkdf2) : IDisposable
{
    /// <summary>How many hashes are computed at once, for all callers together.</summary>
    public const int AtOnce = 2;

    /// <summary>How many computations may run or wait; further ones are refused at once (503).</summary>
    public const int MaxWaiting = 64;

    private const int MaxRemembered = 1024;

    private readonly SemaphoreSlim _places = new(AtOnce);
    private readonly ConcurrentDictionary<UInt128, long> _verified = new();
    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private int _waiting;
    private int _computing;
    private int _mostComputing;

    /// <summary>The highest number of computations that ran at once since the start.</summary>
    public int MostAtOnce => Volatile.Read(ref _mostComputing);

    public void Dispose() => _places.Dispose();

    /// <param name="stored">The stored hash; null if there is no such user, and then the answer takes just as long.</param>
    public ValueTask<bool> VerifyAsync(string? stored, string password, CancellationToken cancellation) =>
        stored is not null && IsRemembered(stored, password)
            ? new ValueTask<bool>(true)
            : new ValueTask<bool>(InTurnAsync(() => Compute(stored, password), cancellation));

    /// <summary>Hashes a new password, in the same queue as log-ins.</summary>
    public Task<string> HashAsync(string password, CancellationToken cancellation) =>
        InTurnAsync(() => PasswordHasher.Hash(password, algorithm), cancellation);

    /// <summary>Whether a hash has another algorithm than new ones, or too low a cost.</summary>
    public bool IsOutdated(string stored) => PasswordHasher.IsOutdated(stored, algorithm);

    public bool IsWeakerThanNew(string stored) => PasswordHasher.IsWeakerThanNew(stored, algorithm);

    private async Task<T> InTurnAsync<T>(Func<T> compute, CancellationToken cancellation)
    {
        if (Interlocked.Increment(ref _waiting) > MaxWaiting)
        {
            Interlocked.Decrement(ref _waiting);
            throw new OperationError(503, "Too many log-ins at once, try again") { RetryAfterSeconds = 1 };
        }
        try
        {
            await _places.WaitAsync(cancellation).ConfigureAwait(false);
            try
            {
                return await Task.Run(() => Counted(compute), CancellationToken.None).ConfigureAwait(false);
            }
            finally
            {
                _places.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    private T Counted<T>(Func<T> compute)
    {
        var now = Interlocked.Increment(ref _computing);
        for (var most = MostAtOnce; now > most; most = MostAtOnce) Interlocked.CompareExchange(ref _mostComputing, now, most);
        try
        {
            return compute();
        }
        finally
        {
            Interlocked.Decrement(ref _computing);
        }
    }

    /// <summary>Remembers a password that was just hashed, so that the first log-in after the first start does not hash again.</summary>
    public void Remember(string stored, string password)
    {
        if (memory <= TimeSpan.Zero) return;
        if (_verified.Count >= MaxRemembered) _verified.Clear();
        _verified[PasswordHasher.Fingerprint(password, stored, _key)] = time.GetTimestamp();
    }

    private bool Compute(string? stored, string password)
    {
        if (stored is null)
        {
            PasswordHasher.Waste(password, algorithm);
            return false;
        }
        if (!PasswordHasher.Verify(password, stored)) return false;
        Remember(stored, password);
        return true;
    }

    private bool IsRemembered(string stored, string password)
    {
        var fingerprint = PasswordHasher.Fingerprint(password, stored, _key);
        if (!_verified.TryGetValue(fingerprint, out var since) || time.GetElapsedTime(since) >= memory) return false;
        _verified.TryUpdate(fingerprint, time.GetTimestamp(), since);
        return true;
    }
}
