using System.Net;
using System.Security.Cryptography;
using Harper.Actors.Data;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.SignIn;
using Harper.Core.Time;
using Harper.Core.Transactions;

namespace Harper.Host.Security.People;

/// <summary>Adds people, checks and changes their passwords, and drops them. The cluster decides each change, so it needs a quorum.</summary>
internal sealed class PersonAccounts(
    AccessDatabase database, PersonPasswords passwords, PasswordPolicy policy, UserStore users, long signUpsPerHour, IClock clock)
{
    private const double HourMs = 3_600_000;

    /// <summary>One counter for the node, since a stranger chooses the name and may share its address with everybody.</summary>
    private readonly RateLimit _signUps = new(signUpsPerHour, HourMs / signUpsPerHour, counters: 1);

    /// <param name="check">Throws to veto. It runs after the hashing, which so bounds how fast a stranger can try it.</param>
    public async Task<Person> AddAsync(string user, string password, Func<Task> check, CancellationToken cancellation)
    {
        policy.Require(password, user);
        if (users.Find(user) is not null || Find(user) is not null) throw Taken(user);
        if (_signUps.Take("", clock.NowMs) is > 0 and var wait) throw PersonPasswords.TooMany("people have signed up", wait);
        try
        {
            var now = Math.Floor(clock.NowMs);
            var person = new Person(user, now, await passwords.HashAsync(password, cancellation).ConfigureAwait(false), now);
            await check().ConfigureAwait(false);
            await policy.StoreDefaultAsync(cancellation).ConfigureAwait(false);
            await WriteAsync(person, WriteCondition.New, isNewOwner: true, cancellation).ConfigureAwait(false);
            return person;
        }
        catch (OperationError error)
        {
            // A sign-up whose caller has left keeps counting, since it may have been stored.
            _signUps.GiveBack("");
            if (error.Status == 409) throw Taken(user);
            throw;
        }
    }

    /// <summary>Null: the name or the password is wrong.</summary>
    /// <param name="device">What the caller gives as its <see cref="DeviceProof"/>.</param>
    public Task<Person?> VerifyAsync(string user, string password, IPAddress? address, string? device, CancellationToken cancellation) =>
        VerifyAsync(new Guesser(user, address, DeviceProof.Fits(device, Find(user)?.Password) ? device : null), password, cancellation);

    /// <summary>Ends all sessions of the person but this one.</summary>
    /// <returns>The hash of the new password.</returns>
    public async Task<string> ChangePasswordAsync(SessionTicket session, string old, string password, IPAddress? address, CancellationToken cancellation)
    {
        policy.Require(password, session.User);
        var verified = await VerifyAsync(new Guesser(session.User, address, session.Id), old, cancellation).ConfigureAwait(false) ?? throw Wrong();
        var hash = await passwords.HashAsync(password, cancellation).ConfigureAwait(false);
        await ChangeAsync(session.User, Changed, isByOperator: false, cancellation).ConfigureAwait(false);
        return hash;

        Person Changed(Person person) => person.Changed == verified.Changed ? person.WithPassword(hash, clock.NowMs, session.Id) : throw Wrong();

        static OperationError Wrong() => new OperationError(403, "The present password is wrong");
    }

    /// <summary>Ends all sessions of the person. Of two who have signed up with this name, it goes to the one who is told the password.</summary>
    public async Task SetPasswordAsync(string user, string password, CancellationToken cancellation)
    {
        policy.Require(password, user);
        var hash = await passwords.HashAsync(password, cancellation).ConfigureAwait(false);
        await ChangeAsync(user, person => person.WithPassword(hash, clock.NowMs), isByOperator: true, cancellation).ConfigureAwait(false);
    }

    public Task DropAsync(string user, CancellationToken cancellation) =>
        ChangeAsync(user, person => person.WithPassword(null, clock.NowMs), isByOperator: true, cancellation);

    public async Task<bool> ExistsAsync(string user, CancellationToken cancellation) =>
        (Find(user) ?? await FindCurrentAsync(user, cancellation).ConfigureAwait(false))?.Password is not null;

    /// <param name="after">Null: from the first.</param>
    /// <param name="prefix">What the users start with.</param>
    public IEnumerable<Person> List(string? after, string prefix)
    {
        // A scan starts behind its key, so the person whose user is the prefix itself is read separately.
        var startsAtPrefix = string.CompareOrdinal(after, prefix) < 0;
        var people = database.Scan<Person>(AccessDatabase.Persons, startsAtPrefix ? prefix : after);
        if (startsAtPrefix && Find(prefix) is { } exact) people = people.Prepend(exact);
        return people.TakeWhile(person => person.Id.StartsWith(prefix, StringComparison.Ordinal))
            .Where(person => person.Password is not null || IsContested(person));
    }

    public bool IsContested(Person person) => database.IsContested(person);

    public static OperationError Unknown(string user) => OperationError.NotFound($"There is no person {user}: see list_people");

    private static OperationError Taken(string user) => new(409, $"The name {user} is taken: choose another");

    private Person? Find(string user) => database.Find<Person>(AccessDatabase.Persons, user);

    private async Task<Person?> VerifyAsync(Guesser guesser, string password, CancellationToken cancellation)
    {
        Person? person = null;
        if (await passwords.VerifyAsync(guesser, password, FindHashAsync, cancellation).ConfigureAwait(false) is not { } form) return null;
        return passwords.NeedsRehash(person!.Password!) ? await RehashAsync(person, form, cancellation).ConfigureAwait(false) : person;

        async Task<string?> FindHashAsync()
        {
            person = await FindCurrentAsync(guesser.User, cancellation).ConfigureAwait(false);
            return person is not null && IsContested(person) ? throw SignUp.Contested(person.Id) : person?.Password;
        }
    }

    /// <summary>Stores a stronger hash of the same password, which ends no session.</summary>
    private async Task<Person> RehashAsync(Person person, string password, CancellationToken cancellation)
    {
        try
        {
            var rehashed = person with { Password = await passwords.RehashAsync(password, cancellation).ConfigureAwait(false) };
            var (stored, unchanged) = database.Read<Person>(AccessDatabase.Persons, person.Id);
            if (stored != person) return person;
            using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            late.CancelAfter(AccessDatabase.Patience);
            await WriteAsync(rehashed, unchanged, isNewOwner: false, late.Token).ConfigureAwait(false);
            return rehashed;
        }
        catch (Exception failure) when (failure is OperationError or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // Signing in must work without a quorum. The next sign-in tries again.
            return person;
        }
    }

    /// <summary>Asks the cluster first, so that a password counts on all nodes as soon as it is set. A node that is cut off goes by what it has.</summary>
    private async Task<Person?> FindCurrentAsync(string user, CancellationToken cancellation)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.CancelAfter(AccessDatabase.Patience);
        await CatchUpAsync(late.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Find(user);
    }

    private Task CatchUpAsync(CancellationToken cancellation) => database.Data.CatchUpAsync(DatabaseName.Access, AccessDatabase.Persons.Name, cancellation);

    private async Task ChangeAsync(string user, Func<Person, Person> change, bool isByOperator, CancellationToken cancellation)
    {
        await CatchUpAsync(cancellation).ConfigureAwait(false);
        var (person, unchanged) = database.Read<Person>(AccessDatabase.Persons, user);

        // The row of a dropped person may have replaced that of a namesake, who can still be given the name.
        var endsContest = isByOperator && person is not null && IsContested(person);
        if (person is null || (person.Password is null && !endsContest)) throw Unknown(user);
        await WriteAsync(change(person), unchanged, isNewOwner: endsContest, cancellation).ConfigureAwait(false);
    }

    /// <param name="isNewOwner">The person's sign-up becomes the only one of its name.</param>
    private async Task WriteAsync(Person person, WriteCondition condition, bool isNewOwner, CancellationToken cancellation)
    {
        await database.WriteAsync([AccessDatabase.Persons, AccessDatabase.SignUps], Write, cancellation).ConfigureAwait(false);

        void Write(DataSession session, TableAccess[] tables)
        {
            var (persons, signUps) = (tables[0], tables[1]);
            session.Write(persons, WriteMode.Put, null, AccessDatabase.JsonOf(person), condition);
            if (!isNewOwner) return;
            foreach (var former in database.SignUpsOf(person.Id)) session.Delete(signUps, KeyCodec.FromText(former.Id));
            var id = SessionTicket.IdOf(person.Id, RandomNumberGenerator.GetHexString(16, lowercase: true));
            session.Write(signUps, WriteMode.Put, null, AccessDatabase.JsonOf(new SignUp(id, person.Created)));
        }
    }
}
