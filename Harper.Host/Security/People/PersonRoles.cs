using Harper.Core.Operations;
using Harper.Core.SignIn;
using Harper.Core.Transactions;

namespace Harper.Host.Security.People;

/// <summary>Which role each person has. Safe for any thread.</summary>
/// <param name="defaultRole">The role of those who were assigned none; null: this node lets no people in.</param>
internal sealed class PersonRoles(AccessDatabase database, string? defaultRole)
{
    public string? Default => defaultRole;

    public string? Of(string user) => database.Find<Assignment>(AccessDatabase.Roles, user)?.Role ?? defaultRole;

    /// <summary>All people depend on the default role, because a node that lacks it lets none in.</summary>
    public bool IsHeld(string role) => role == defaultRole
        ? OfEveryPerson().Any()
        : database.Scan<Assignment>(AccessDatabase.Roles).Any(one => one.Role == role && IsActive(one.Id));

    /// <summary>One role for each person who was not dropped. This reads all people.</summary>
    public IEnumerable<string> OfEveryPerson() => database.Scan<Person>(AccessDatabase.Persons)
        .Where(person => person.Password is not null).Select(person => Of(person.Id)).OfType<string>();

    public Task AssignAsync(string user, string role, CancellationToken cancellation)
    {
        if (database.Data.Spread.Peers.WithoutPersonRoles() is [_, ..] older)
            throw new OperationError(409, $"Release 0.3.0 would ignore this role: upgrade {string.Join(", ", older)} first");
        var row = AccessDatabase.JsonOf(new Assignment(user, role));
        return database.WriteAsync(AccessDatabase.Roles, (session, table) => session.Write(table, WriteMode.Put, null, row), cancellation);
    }

    private bool IsActive(string user) => database.Find<Person>(AccessDatabase.Persons, user)?.Password is not null;

    private sealed record Assignment(string Id, string Role);
}
