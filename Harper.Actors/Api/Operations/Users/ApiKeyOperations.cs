using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Users;
using Harper.Core.Operations;
using Harper.Core.SignIn;
using Harper.Core.Time;

namespace Harper.Actors.Operations.Users;

/// <summary>Makes, lists and withdraws the keys of programs.</summary>
internal sealed class ApiKeyOperations(IUserStore users, UserChanges changes, IClock clock) : IOperationFamily
{
    private const int MaxClaimBytes = 4096;

    private static readonly string[] Fields = ["operation", "name", "role", "expires_in", "claims", ReplicatedFlag.Name];

    public IEnumerable<OperationEntry> Entries =>
    [
        new("create_api_key", OperationAccess.SuperUser, CreateAsync),
        new("drop_api_key", OperationAccess.SuperUser, DropAsync),
        new("list_api_keys", OperationAccess.SuperUser, (_, _) => new(Answer(new JsonArray([.. users.List().Where(one => one.IsKey).Select(Describe)])))),
    ];

    private DateTimeOffset Now => DateTimeOffset.FromUnixTimeMilliseconds((long)clock.NowMs);

    private async ValueTask<OperationAnswer> CreateAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var (name, role, claims) = (NameIn(check), check.Required("role"), ClaimsIn(check));

        // A limit with a misspelt name would give a key without that limit.
        foreach (var unknown in call.Fields.All.Keys.Except(Fields)) check.Problem($"'{unknown}' is not allowed: a key has a role, expires_in and claims");
        check.Throw();
        var text = ApiKey.TextOf(name, RandomNumberGenerator.GetBytes(32));
        var key = new ApiKey(ApiKey.HashOf(text), Now + TokenLife.Parse(call.Fields), claims);
        return await changes.RunAsync(async () =>
        {
            var given = users.RoleCalled(role) ?? throw OperationError.NotFound($"{role} role not found");
            var account = new UserAccount(ApiKey.UserPrefix + name, given.Id, true, key.Stored, clock.NowMs);
            if (users.Find(account.Username) is not null) throw new OperationError(409, $"The key {name} exists: drop it, or choose another name");
            await users.SaveAsync(account, cancellation).ConfigureAwait(false);
            var answer = Describe(account);
            answer["key"] = text;
            return Answer(answer);
        }, cancellation).ConfigureAwait(false);
    }

    private async ValueTask<OperationAnswer> DropAsync(OperationCall call, CancellationToken cancellation)
    {
        var check = new FieldCheck(call.Fields);
        var name = NameIn(check);
        check.Throw();
        return await changes.RunAsync(async () =>
        {
            if (users.Find(ApiKey.UserPrefix + name) is not { IsKey: true } account)
                throw OperationError.NotFound($"This node has no key {name}, so no node was changed: see list_api_keys");
            await users.RemoveAsync(account.Username, cancellation).ConfigureAwait(false);
            return OperationAnswer.Message($"The key {name} is withdrawn");
        }, cancellation).ConfigureAwait(false);
    }

    private static string NameIn(FieldCheck check)
    {
        var name = check.Required("name");
        if (name.Length > 0 && !ApiKey.IsName(name)) check.Problem("'name' may have 64 letters, digits, dots, hyphens and underscores");
        return name;
    }

    private static JsonElement? ClaimsIn(FieldCheck check)
    {
        if (check.Fields.Raw("claims") is not { } raw || check.Fields.IsNull("claims")) return null;
        if (raw is { Length: <= MaxClaimBytes, Span: [(byte)'{', ..] } && ClaimJson.Read(raw.Span) is { } claims) return claims;
        check.Problem($"'claims' must be an object of at most {MaxClaimBytes} bytes, in which no name stands twice");
        return null;
    }

    private JsonObject Describe(UserAccount account)
    {
        var key = ApiKey.Read(account.PasswordHash);
        return new JsonObject
        {
            ["name"] = account.Username[ApiKey.UserPrefix.Length..],
            ["role"] = account.Role,
            ["active"] = account.Active && key is not null && !(key.Ends <= Now),
            ["created"] = Math.Floor(account.CreatedTime),
            ["expires"] = key?.Ends?.ToUnixTimeMilliseconds(),
            ["claims"] = key?.Claims is { } claims ? JsonObject.Create(claims) : null,
        };
    }

    private static OperationAnswer Answer(JsonNode json) => new(200, writer => json.WriteTo(writer));
}
