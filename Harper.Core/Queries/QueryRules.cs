namespace Harper.Core.Queries;

/// <summary>Where the searches of the operations API differ from those of REST and JavaScript. Programs count on both.</summary>
/// <param name="AbsentIsNull">A record without the attribute equals null. Otherwise only a stored null does.</param>
/// <param name="MissingLast">See <see cref="Search.SearchQuery.MissingLast"/>.</param>
/// <param name="JoinsDots">A path may be the name of one attribute that has dots in it, since a URL writes both alike.</param>
/// <param name="UnknownStatus">The status for an attribute that a table does not have.</param>
internal sealed record QueryRules(bool AbsentIsNull, bool MissingLast, bool JoinsDots, int UnknownStatus)
{
    public static readonly QueryRules OfRest = new(AbsentIsNull: false, MissingLast: true, JoinsDots: true, UnknownStatus: 404);

    public static readonly QueryRules OfOperations = new(AbsentIsNull: true, MissingLast: false, JoinsDots: false, UnknownStatus: 400);
}
