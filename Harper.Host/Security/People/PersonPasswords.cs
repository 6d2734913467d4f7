using System.Net;
using Harper.Core.Operations;
using Harper.Core.SignIn;
using Harper.Core.Time;
using Harper.Core.Unicode;

namespace Harper.Host.Security.People;

/// <summary>Who tries the password of a user.</summary>
/// <param name="Device">A proof or a session that shows an earlier sign-in, and so has guesses that no stranger can use up; null: a stranger.</param>
internal sealed record Guesser(string User, IPAddress? Address, string? Device);

/// <summary>
/// Hashes and checks the passwords of people, one at a time. Strangers so take at most one core, and the node's own users keep a place in the
/// <see cref="PasswordVerifier"/>. Wrong passwords are counted by name, because behind a proxy all people have one address.
/// </summary>
internal sealed class PersonPasswords(PasswordVerifier verifier, IClock clock) : IDisposable
{
    /// <summary>How many may wait for their turn. Strangers leave room for known devices.</summary>
    private const int Places = 48, PlacesOfStrangers = 32;

    private const int Counters = 1 << 16;

    /// <summary>One address gets a fifth of the guesses at a name, so that it cannot lock the person out elsewhere.</summary>
    private const int GuessesOfAddress = 10, GuessesAtName = 50;

    private const double RefillMs = 600_000;

    private readonly SemaphoreSlim _turn = new(1);
    private readonly RateLimit _byAddress = new(GuessesOfAddress, RefillMs / GuessesOfAddress, Counters);
    private readonly RateLimit _byName = new(GuessesAtName, RefillMs / GuessesAtName, Counters);
    private readonly RateLimit _byDevice = new(GuessesOfAddress, RefillMs / GuessesOfAddress, Counters);
    private int _waiting;

    public static OperationError TooMany(string what, double waitMs)
    {
        var seconds = (int)Math.Ceiling(waitMs / 1000);
        return new OperationError(429, $"Too many {what}: try again in {seconds} s") { RetryAfterSeconds = seconds };
    }

    public void Dispose() => _turn.Dispose();

    public Task<string> HashAsync(string password, CancellationToken cancellation) =>
        InTurnAsync(() => verifier.HashAsync(Normalization.ToNfc(password), cancellation), PlacesOfStrangers, cancellation);

    public bool NeedsRehash(string stored) => verifier.IsWeakerThanNew(stored);

    /// <summary>Keeps the Unicode form, since nodes of release 0.3.0 try no other.</summary>
    public Task<string> RehashAsync(string matchedForm, CancellationToken cancellation) =>
        InTurnAsync(() => verifier.HashAsync(matchedForm, cancellation), PlacesOfStrangers, cancellation);

    /// <summary>Takes as long for a name that nobody has.</summary>
    /// <param name="findHash">Gives the stored hash, or null. It is not called for a guess beyond the limits.</param>
    /// <returns>The Unicode form of the password that matches the hash; null: the password is wrong.</returns>
    /// <exception cref="OperationError">429: too many wrong passwords. 503: too many wait.</exception>
    public async Task<string?> VerifyAsync(Guesser guesser, string password, Func<Task<string?>> findHash, CancellationToken cancellation)
    {
        var giveBack = CountGuess(guesser);
        var isWrong = false;
        try
        {
            var hash = await findHash().ConfigureAwait(false);
            var places = guesser.Device is null ? PlacesOfStrangers : Places;
            foreach (var form in Normalization.FormsOf(password))
            {
                isWrong = !await InTurnAsync(() => verifier.VerifyAsync(hash, form, cancellation).AsTask(), places, cancellation).ConfigureAwait(false);
                if (!isWrong) return form;
            }

            return null;
        }
        finally
        {
            if (!isWrong) giveBack();
        }
    }

    /// <returns>Takes the guess out of the count again.</returns>
    private Action CountGuess(Guesser guesser)
    {
        if (guesser.Device is { } device && _byDevice.Take(device, clock.NowMs) == 0) return () => _byDevice.GiveBack(device);
        var atAddress = $"{guesser.User} {guesser.Address}";
        if (_byAddress.Take(atAddress, clock.NowMs) is > 0 and var ofAddress) throw TooMany("wrong passwords", ofAddress);
        if (_byName.Take(guesser.User, clock.NowMs) is > 0 and var ofName)
        {
            _byAddress.GiveBack(atAddress);
            throw TooMany("wrong passwords", ofName);
        }

        return () =>
        {
            _byAddress.GiveBack(atAddress);
            _byName.GiveBack(guesser.User);
        };
    }

    private async Task<T> InTurnAsync<T>(Func<Task<T>> compute, int places, CancellationToken cancellation)
    {
        try
        {
            if (Interlocked.Increment(ref _waiting) > places)
                throw new OperationError(503, "Too many people sign in at once: try again") { RetryAfterSeconds = 1 };
            await _turn.WaitAsync(cancellation).ConfigureAwait(false);
            try
            {
                return await compute().ConfigureAwait(false);
            }
            finally
            {
                _turn.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }
}
