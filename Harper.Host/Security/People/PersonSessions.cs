using System.Security.Cryptography;
using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.SignIn;
using Harper.Core.Time;
using Harper.Core.Transactions;

namespace Harper.Host.Security.People;

/// <summary>Begins, checks and ends the sessions of people. Each node checks them by itself. Safe for any thread.</summary>
/// <param name="role">The role of people; null: this node lets none in.</param>
internal sealed class PersonSessions(AccessDatabase database, string? role, IClock clock)
{
    /// <summary>Clients forget their token at these words, and at no other refusal.</summary>
    public const string Ended = "The session has ended: sign in again";

    /// <summary>The oldest session of a person makes room for a further one.</summary>
    private const int MostOfPerson = 100;

    /// <summary>A session that is this far from now is not waited for, since a restore from a bucket forgets which writes the old nodes had.</summary>
    private const double AwaitedMs = 86_400_000;

    public AccessDatabase Database => database;

    public string? Role => role;

    public PersonRoles Roles { get; } = new(database, role);

    /// <summary>Whether names with <see cref="PersonName.Mark"/> belong to people, here or on other nodes.</summary>
    public bool IsInUse => role is not null || database.Has(AccessDatabase.Persons);

    /// <summary>Whether somebody has this name, and nobody else had it.</summary>
    public bool IsOwned(string user) => Find(user) is { Password: not null } person && !IsContested(person);

    public async Task<(string Token, double Ends)> BeginAsync(Person person, TimeSpan life, CancellationToken cancellation)
    {
        var secret = RandomNumberGenerator.GetHexString(64, lowercase: true);
        var begun = new PersonSession(SessionTicket.IdOf(person.Id, ApiKey.HashOf(secret)), person.Changed, Math.Floor(clock.NowMs + life.TotalMilliseconds));
        var prefix = SessionTicket.IdOf(person.Id, "");
        var oldest = database.Scan<PersonSession>(AccessDatabase.Sessions, prefix).TakeWhile(other => other.Id.StartsWith(prefix, StringComparison.Ordinal))
            .OrderByDescending(other => other.Ends).Skip(MostOfPerson - 1).ToList();
        var written = await database.WriteAsync(AccessDatabase.Sessions, (session, table) =>
        {
            foreach (var other in oldest) session.Delete(table, KeyCodec.FromText(other.Id));
            session.Write(table, WriteMode.Put, null, AccessDatabase.JsonOf(begun));
            session.ExpireLastWrite(table, begun.Ends);
        }, cancellation).ConfigureAwait(false);
        return (SessionTicket.TokenOf(person.Id, secret, written), begun.Ends);
    }

    public Task EndAsync(SessionTicket ticket, CancellationToken cancellation) =>
        database.WriteAsync(AccessDatabase.Sessions, (session, table) => session.Delete(table, KeyCodec.FromText(ticket.Id)), cancellation);

    /// <returns>When the session ends, the person's role, and whether both still hold.</returns>
    /// <exception cref="TokenRefusal">It has ended, or never was.</exception>
    /// <exception cref="OperationError">503: it has not reached this node.</exception>
    public async ValueTask<(DateTimeOffset Ends, string? Role, Func<bool> Holds)> ProveAsync(SessionTicket ticket, CancellationToken cancellation)
    {
        if (Math.Abs(clock.NowMs - ticket.Version) < AwaitedMs)
            await database.WaitUntilAsync(() => Judge(ticket).Standing != SessionStanding.Behind, cancellation).ConfigureAwait(false);
        var checkedAt = database.Version;
        var (standing, session) = Judge(ticket);
        if (standing == SessionStanding.Ended) throw new TokenRefusal("its session has ended") { Answer = new(401, Ended) };
        if (standing == SessionStanding.Contested) throw new TokenRefusal("two people have its name") { Answer = SignUp.Contested(ticket.User) };
        if (standing == SessionStanding.Behind)
            throw new OperationError(503, "This node has not received the session yet: try again, or ask another node") { RetryAfterSeconds = 1 };
        var held = Roles.Of(ticket.User);
        return (DateTimeOffset.FromUnixTimeMilliseconds((long)session!.Ends), held, Holds);

        bool Holds()
        {
            var version = database.Version;
            if (ReferenceEquals(version, checkedAt)) return true;
            if (!IsStillHolding(ticket, held)) return false;
            checkedAt = version;
            return true;
        }
    }

    private Person? Find(string user) => database.Find<Person>(AccessDatabase.Persons, user);

    private bool IsContested(Person person) => database.MayHaveContestedNames() && database.IsContested(person);

    private bool IsStillHolding(SessionTicket ticket, string? held)
    {
        try
        {
            return Judge(ticket).Standing == SessionStanding.Holds && Roles.Of(ticket.User) == held;
        }
        catch (OperationError)
        {
            // The database cannot be read, as while the node stops.
            return false;
        }
    }

    private (SessionStanding Standing, PersonSession? Session) Judge(SessionTicket ticket)
    {
        // Asked before the read, so that a session which arrives in between does not pass for one that has ended.
        var hasArrived = database.IsAlone || (database.Handle is { Engine.Positions.Copy: null } handle
            && (handle.VersionOf(new NodeName(ticket.Origin)) >= ticket.Version || Math.Abs(clock.NowMs - ticket.Version) >= AwaitedMs));
        if (database.Find<PersonSession>(AccessDatabase.Sessions, ticket.Id) is not { } session)
            return (hasArrived ? SessionStanding.Ended : SessionStanding.Behind, null);
        var person = Find(ticket.User);
        return (person is not null && IsContested(person) ? SessionStanding.Contested : session.StandingWith(person, clock.NowMs), session);
    }
}
