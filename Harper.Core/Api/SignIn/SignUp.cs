using Harper.Core.Operations;

namespace Harper.Core.SignIn;

/// <summary>
/// Records that somebody has taken a name. If two clusters meet that both have an Ann, one row of <see cref="Person"/> replaces the other, but both of these
/// stay. So every node can tell, whichever way the rows have come.
/// </summary>
/// <param name="Id">The user and a random text, as <see cref="SessionTicket.IdOf"/> joins them.</param>
/// <param name="Created">The <see cref="Person.Created"/> of that person.</param>
internal sealed record SignUp(string Id, double Created)
{
    /// <summary>Whether a name was taken twice. During a copy, the row of the other person can be here before its sign-up.</summary>
    public static bool IsContested(Person person, List<SignUp> ofName) => ofName.Count > 1 || ofName.Exists(one => one.Created != person.Created);

    public static OperationError Contested(string user) => new(409,
        $"Two people have signed up as {user} in clusters that have met since, so neither is let in. "
            + "An operator must sort their rows, and give the name to one of them with set_person_password");
}
