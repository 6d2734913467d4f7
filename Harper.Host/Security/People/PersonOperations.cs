using System.Text.Json;
using Harper.Actors.Operations;
using Harper.Core.Operations;
using Harper.Core.SignIn;

namespace Harper.Host.Security.People;

/// <summary>What operators and applications do with people. Each operation holds for the whole cluster.</summary>
internal sealed class PersonOperations(PersonAccounts accounts) : IOperationFamily
{
    private const int UsualPage = 1000, LargestPage = 10_000;

    public IEnumerable<OperationEntry> Entries =>
    [
        new("list_people", OperationAccess.SuperUser, (call, _) => new(List(call))),
        new("set_person_password", OperationAccess.SuperUser, SetPasswordAsync),
        new("drop_person", OperationAccess.SuperUser, DropAsync),
    ];

    private OperationAnswer List(OperationCall call)
    {
        var check = new FieldCheck(call.Fields);
        var limit = check.Count("limit", 1) ?? UsualPage;
        if (limit > LargestPage) check.Problem($"'limit' may be {LargestPage} at most: ask for the next page with 'after'");
        check.Throw();
        var after = call.Fields.Text("after") is { } name ? PersonName.Require(name) : null;
        var people = accounts.List(after).Take(limit)
            .Select(person => new { name = person.Id, created = person.Created, contested = accounts.IsContested(person) }).ToList();
        return new OperationAnswer(200, json => JsonSerializer.Serialize(json, people));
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
