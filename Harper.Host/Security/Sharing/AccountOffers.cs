using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Harper.Actors.Cluster;
using Harper.Actors.Components;
using Harper.Actors.Operations;
using Harper.Actors.Operations.Cluster;
using Harper.Core.Components;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.SignIn;

namespace Harper.Host.Security.Sharing;

/// <summary>
/// Gives other nodes the changes of users and roles that they lack: at once for the call that made one, and later to those that were away. A node is asked
/// first, so one that takes none never gets the hash of a password.
/// </summary>
internal sealed class AccountOffers(SharedAccountTable table, OtherNodes others, MissedChanges missed) : IComponentOffers
{
    private const int AccountsPerCall = 200;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);

    public string Mark => "/" + table.Changes.ToString(CultureInfo.InvariantCulture);

    public async Task<OfferResult> OfferAsync(NodeName peer, CancellationToken cancellation) =>
        (await SendAsync(peer, null, cancellation).ConfigureAwait(false)).Exists(refusal => refusal.MayPass) ? OfferResult.Failed : OfferResult.Taken;

    /// <summary>Takes one account to all nodes, and says for each what became of it.</summary>
    public IOperationForwarding For(SharedAccount account) => new Delivery(this, account);

    /// <param name="changed">The account that a call has just changed; null: nobody waits for the answer.</param>
    private async Task<List<AccountRefusal>> SendAsync(NodeName peer, SharedAccount? changed, CancellationToken cancellation)
    {
        List<AccountRefusal> ForAll(string reason, bool mayPass)
        {
            if (changed is not null) missed.Note(peer, changed.Subject, reason);
            return [new AccountRefusal(changed?.Subject ?? "", reason, mayPass)];
        }

        if (others.IsOriginal(peer)) return ForAll("it is an original: run the operation there", mayPass: false);
        try
        {
            var first = await CallAsync(peer, null, cancellation).ConfigureAwait(false);
            if (first.Known?.ToHashSet() is not { } known)
                return ForAll(first.Declined ?? "it runs an earlier version: run the operation there", mayPass: false);
            var refused = new List<AccountRefusal>();
            var accounts = table.List().ToLookup(account => !known.Contains(SharedAccountJson.DigestOf(account)));
            foreach (var some in accounts[true].OrderBy(account => account.Rank).Chunk(AccountsPerCall))
            {
                var answer = await CallAsync(peer, some, cancellation).ConfigureAwait(false);
                refused.AddRange(answer.Refused ?? throw new PeerCallException(answer.Declined ?? "it gave no answer", answered: true));
            }

            // A change that a later one has replaced is news only to the caller who made it.
            var alarming = refused.Where(refusal => refusal.MayPass || refusal.Subject == changed?.Subject)
                .ToLookup(refusal => refusal.Subject, refusal => refusal.Reason);
            foreach (var account in accounts.SelectMany(some => some)) missed.Note(peer, account.Subject, alarming[account.Subject].FirstOrDefault());
            if (!first.KnowsKeys && changed?.Fields.GetValueOrDefault(SharedAccount.Password) is { } hash && ApiKey.IsStored(hash.Value.GetString()!))
                refused.Add(new AccountRefusal(changed.Subject, "it runs an earlier version, and accepts the key only once it is upgraded", MayPass: false));
            return refused;
        }
        catch (Exception failure) when (failure is PeerCallException or JsonException)
        {
            return ForAll(failure.Message, mayPass: true);
        }
    }

    private async Task<IntakeAnswer> CallAsync(NodeName peer, SharedAccount[]? accounts, CancellationToken cancellation)
    {
        // With 'replicated: false' an earlier version answers that it did nothing, and does not fail.
        var request = new JsonObject { ["operation"] = AccountIntake.Operation, ["replicated"] = false };
        if (accounts is not null) request[AccountIntake.Accounts] = new JsonArray([.. accounts.Select(SharedAccountJson.Write)]);
        return (await others.CallAsync(peer, request, Deadline, cancellation).ConfigureAwait(false)).Deserialize<IntakeAnswer>(OtherNodes.Json)!;
    }

    private Task<ForwardedResult[]> DeliverAsync(SharedAccount account, CancellationToken cancellation) => Task.WhenAll(others.All.Select(async peer =>
    {
        var refusal = (await SendAsync(peer, account, cancellation).ConfigureAwait(false)).Find(refusal => refusal.Subject == account.Subject);
        object answer = refusal switch
        {
            null => new { Message = $"the change of {account.Subject} was carried out" },
            { MayPass: true } => new { Status = "failed", Pending = true, Reason = $"{refusal.Reason.TrimEnd('.')}. The change is offered to it again" },
            _ => new { Status = "failed", refusal.Reason },
        };
        return new ForwardedResult(peer, JsonSerializer.SerializeToElement(answer, OtherNodes.Json));
    }));

    private sealed class Delivery(AccountOffers offers, SharedAccount account) : IOperationForwarding
    {
        public async Task<IReadOnlyList<ForwardedResult>> ForwardAsync(OperationFields fields, string? user, CancellationToken cancellation) =>
            await offers.DeliverAsync(account, cancellation).ConfigureAwait(false);
    }
}
