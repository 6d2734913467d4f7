namespace Harper.Core.SignIn;

internal enum SessionStanding
{
    Holds,
    Ended,

    /// <summary>This node lacks the session, or the password under which it began.</summary>
    Behind,

    /// <summary>Two people have signed up with its name.</summary>
    Contested,
}

/// <summary>What the nodes store of one sign-in.</summary>
/// <param name="Id">As <see cref="SessionTicket.Id"/>.</param>
/// <param name="Changed">The <see cref="Person.Changed"/> under which it began.</param>
internal sealed record PersonSession(string Id, double Changed, double Ends)
{
    public SessionStanding StandingWith(Person? person, double now) =>
        now >= Ends ? SessionStanding.Ended
        : person is null || person.Changed < Changed ? SessionStanding.Behind
        : person.Password is not null && (person.Changed == Changed || person.KeptSession == Id) ? SessionStanding.Holds
        : SessionStanding.Ended;
}
