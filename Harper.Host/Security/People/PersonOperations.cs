using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Operations;
using Harper.Actors.Users;
using Harper.Core.Operations;
using Harper.Core.SignIn;

namespace Harper.Host.Security.People;

/// <summary>What operators and applications do with people. Each operation holds for the whole cluster.</summary>
internal sealed class PersonOperations(PersonAccounts accounts, PersonRoles roles, UserStore users) : IOperationFamily
{
    private const int UsualPage = 1000, LargestPage = 10_000;

    public IEnumerable<OperationEntry> Entries =>
    [
        new("list_people", OperationAccess.SuperUser, (call, _) => new(List(call))),
        new("count_people", OperationAccess.SuperUser, (_, cancellation) => new(Task.Run(() => Count(cancellation), cancellation))),
        new("set_person_password", OperationAccess.SuperUser, SetPasswordAsync),
        new("set_person_role", OperationAccess.SuperUser, SetRoleAsync),
        new("drop_person", OperationAccess.SuperUser, DropAsync),
    ];

    private OperationAnswer List(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var limit = check.Count("limit", 1) ?? UsualPage;
        if (limit > LargestPage) check.Problem($"'limit' may be {LargestPage} at most: ask for the next page with 'after'");
        var prefix = call.Fields.Text("prefix") ?? "";
        if (prefix.Length > PersonName.MaxEmailBytes) check.Problem("'prefix' is longer than any name");
        check.Throw();
        var after = call.Fields.Text("after") is { } name ? PersonName.Require(name) : null;
        var people = accounts.List(after, PersonName.PrefixOf(prefix)).Take(limit).Select(Describe).ToList();
        return new OperationAnswer(200, json => JsonSerializer.Serialize(json, people));
    }

    /// <summary>The sign-up role is left out, so that the answer stays that of 0.3.0 until a role is assigned.</summary>
    private JsonObject Describe(Person person)
    {
        var described = new JsonObject { ["name"] = person.Id, ["created"] = person.Created, ["contested"] = accounts.IsContested(person) };
        var role = roles.Of(person.Id);
        if (role != roles.Default) described["role"] = role;
        return described;
    }

    private OperationAnswer Count(CancellationToken cancellation)
    {
        var counts = new SortedDictionary<string, long>(StringComparer.Ordinal);
        foreach (var role in roles.OfEveryPerson())
        {
            cancellation.ThrowIfCancellationRequested();
            counts[role] = counts.GetValueOrDefault(role) + 1;
        }

        var answer = new { default_role = roles.Default, roles = counts.Select(count => new { role = count.Key, people = count.Value }) };
        return new OperationAnswer(200, json => JsonSerializer.Serialize(json, answer));
    }

    private async ValueTask<OperationAnswer> SetRoleAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var (name, wanted) = (check.Required("name"), check.Required("role"));
        check.Throw();
        var user = PersonName.Require(name);
        var role = users.RoleCalled(wanted) ?? throw OperationError.NotFound($"There is no role '{wanted}': see list_roles");
        if (!Person.MayHave(role.Allows))
            throw OperationError.Bad($"The role '{role.Name}' allows more than work on records, so no person can have it: use add_user for operators");
        if (!await accounts.ExistsAsync(user, cancellation).ConfigureAwait(false)) throw PersonAccounts.Unknown(user);
        await roles.AssignAsync(user, role.Id, cancellation).ConfigureAwait(false);
        return OperationAnswer.Message($"{user} now has the role {role.Name}");
    }

    private async ValueTask<OperationAnswer> SetPasswordAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var (name, password) = (check.Required("name"), check.Required("password"));
        check.Throw();
        var user = PersonName.Require(name);
        await accounts.SetPasswordAsync(user, password, cancellation).ConfigureAwait(false);
        return OperationAnswer.Message($"{user} has a new password, and is signed out everywhere");
    }

    private async ValueTask<OperationAnswer> DropAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var name = check.Required("name");
        check.Throw();
        var user = PersonName.Require(name);
        await accounts.DropAsync(user, cancellation).ConfigureAwait(false);
        return OperationAnswer.Message($"{user} is dropped. Its rows stay, and nobody can take its name");
    }
}
