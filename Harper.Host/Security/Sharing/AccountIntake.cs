using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Users;
using Harper.Actors.Users;
using Harper.Core.Commit;
using Harper.Core.Configuration;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Time;

namespace Harper.Host.Security.Sharing;

/// <summary>Why a node did not carry out the changes of an account.</summary>
/// <param name="MayPass">The node has not stored them, and takes them when the reason is gone.</param>
internal sealed record AccountRefusal(string Subject, string Reason, bool MayPass);

/// <param name="Declined">Why the node takes no account at all; null: it takes them.</param>
/// <param name="Known">The digests of the accounts that it has, if it was offered none.</param>
/// <param name="KnowsKeys">False: it stores an API key as any account, and lets nobody in by it.</param>
internal sealed record IntakeAnswer(string? Declined, List<string>? Known, List<AccountRefusal>? Refused, bool KnowsKeys = false);

/// <summary>Takes the changes of users and roles that another node offers, if the operator of this node has allowed that.</summary>
internal sealed partial class AccountIntake(bool isAllowed, IUserStore users, UserChanges changes, SharedAccountTable table, IClock clock, ILogger log)
{
    /// <summary>The field that holds the accounts. Its name keeps it out of the log.</summary>
    public const string Operation = "offer_accounts", Accounts = "payload";

    public async ValueTask<OperationAnswer> AnswerAsync(OperationCall call, CancellationToken cancellation)
    {
        if (!isAllowed)
        {
            var remedy = $"run the operation there, or set {ConfigCatalogue.UsersFromPeers.Path}: true there";
            return Answer(new($"it takes no users and roles from other nodes: {remedy}", null, null));
        }

        if (call.Fields.Element(Accounts) is not { } list)
            return Answer(new(null, [.. table.List().Select(SharedAccountJson.DigestOf)], null, KnowsKeys: true));
        if (list.ValueKind != JsonValueKind.Array) throw OperationError.Bad($"'{Accounts}' must be a list");
        var offered = list.EnumerateArray().Select(SharedAccountJson.Read).OrderBy(account => account.Rank).ToList();
        return await changes.RunAsync(
            async () => Answer(new(null, null, await TakeAllAsync(offered, call.Caller.Node ?? call.Caller.User).ConfigureAwait(false))),
                cancellation).ConfigureAwait(false);
    }

    private static OperationAnswer Answer(IntakeAnswer answer) => new(200, writer => JsonSerializer.Serialize(writer, answer, OtherNodes.Json));

    /// <summary>
    /// One change can make way for another, as a new super_user does for the drop of the last one. So refused ones are tried again while any passes.
    /// </summary>
    private async Task<List<AccountRefusal>> TakeAllAsync(List<SharedAccount> offered, string? from)
    {
        List<AccountRefusal> final = [];
        while (true)
        {
            List<(SharedAccount Account, AccountRefusal Refusal)> waiting = [];
            foreach (var account in offered)
            {
                try
                {
                    if (await TakeAsync(account, from).ConfigureAwait(false) is { } reason)
                        final.Add(new AccountRefusal(account.Subject, reason, MayPass: false));
                }
                catch (OperationError refusal)
                {
                    waiting.Add((account, new AccountRefusal(account.Subject, refusal.Message, MayPass: true)));
                }
            }

            if (waiting.Count == offered.Count) return [.. final, .. waiting.Select(one => one.Refusal)];
            offered = [.. waiting.Select(one => one.Account)];
        }
    }

    /// <returns>Why the latest of the changes has no effect here; null: it has.</returns>
    /// <exception cref="OperationError">The changes cannot be taken as things are.</exception>
    private async Task<string?> TakeAsync(SharedAccount offered, string? from)
    {
        if (NameKey.Of(offered.Name) is null) return "its name is too long";
        if (offered.Latest.Version > clock.NowMs + EngineSettings.Default.MaxClockAheadMs)
            throw new OperationError(
                409, $"the change is dated {(offered.Latest.Version - clock.NowMs) / 1000:0} s ahead of the clock there: set the clocks right");
        var known = table.Find(offered.Kind, offered.Name);
        var merged = known.Merge(offered);
        var holds = merged.Stamps.Contains(offered.Latest) && merged.Dropped <= offered.Latest && merged.Added <= offered.Latest;
        var outdated = holds ? null : $"a later change of {merged.Latest.Origin} holds there";
        if (SharedAccountJson.DigestOf(merged) == SharedAccountJson.DigestOf(known)) return outdated;
        var step = known.StepTo(merged, offered.Kind == AccountKind.User ? users.Find(offered.Name)?.CreatedTime : users.FindRole(offered.Name)?.CreatedTime);
        switch (step.Action)
        {
            case AccountAction.NameIsTaken:
                throw new OperationError(409, $"it has a {offered.Subject} of its own: drop that one there");
            case AccountAction.None or AccountAction.IsMissing or AccountAction.IsYounger:
                await table.SaveAsync(merged).ConfigureAwait(false);
                return step.Action == AccountAction.None ? outdated
                    : step.Action == AccountAction.IsMissing ? $"it has no {offered.Subject}"
                    : $"its {offered.Subject} was made after this change, and stays as it is";
            default:
                await (offered.Kind == AccountKind.User ? ChangeUserAsync(merged, step) : ChangeRoleAsync(merged, step)).ConfigureAwait(false);
                LogTaken(step.Action == AccountAction.Remove ? "dropped" : step.Action == AccountAction.Set ? "altered" : "added", offered.Subject, from);
                return outdated;
        }
    }

    private Task ChangeUserAsync(SharedAccount merged, AccountStep step)
    {
        var before = step.Action == AccountAction.Set ? users.Find(merged.Name) : null;
        var password = Field(merged, step, SharedAccount.Password)?.GetString();
        var next = step.Action == AccountAction.Remove ? null : new UserAccount(
            merged.Name, Field(merged, step, SharedAccount.Role)?.GetString() ?? before!.Role, Field(merged, step, SharedAccount.Active)?.GetBoolean()
                ?? before!.Active,
            password ?? before!.PasswordHash, before?.CreatedTime ?? 0)
        {
            RefreshToken = password is null ? before?.RefreshToken : null,
        };
        var role = next is null ? null : users.FindRole(next.Role);
        if (role is null && step.Fields.Contains(SharedAccount.Role)) throw OperationError.NotFound($"it has no role '{next!.Role}': add that role there");
        if (next is not { Active: true } || role is not { IsSuperUser: true })
            changes.RequireAnotherSuperUser(users, other => other.Username == merged.Name, $"change {merged.Name}");
        return next is null ? table.RemoveAsync(merged) : table.SaveAsync(merged, next);
    }

    /// <summary>The tables that a role names are not checked, because they may still be on their way to this node.</summary>
    private Task ChangeRoleAsync(SharedAccount merged, AccountStep step)
    {
        if (step.Action == AccountAction.Remove)
        {
            changes.RequireNoPeople(merged.Name);
            return users.List().FirstOrDefault(user => user.Role == merged.Name) is null
                ? table.RemoveAsync(merged)
                : throw new OperationError(409, $"users there still have the {merged.Subject}: drop them, or give them another role");
        }

        var before = step.Action == AccountAction.Set ? users.FindRole(merged.Name) : null;
        var next = new UserRole(
            merged.Name, Field(merged, step, SharedAccount.Role)?.GetString() ?? before!.Name, Field(merged, step, SharedAccount.Permission)
                ?? before!.Permission,
            before?.CreatedTime ?? 0);
        if (!next.IsSuperUser) changes.RequireAnotherSuperUser(users, user => user.Role == next.Id, "take 'super_user' from this role");
        return table.SaveAsync(merged, next);
    }

    private static JsonElement? Field(SharedAccount merged, AccountStep step, string name) => step.Fields.Contains(name) ? merged.Fields[name].Value : null;

    [LoggerMessage(Level = LogLevel.Warning, Message = "This node has {Done} the {Subject}, as {Node} asked")]
    private partial void LogTaken(string done, string subject, string? node);
}
