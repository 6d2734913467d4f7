using System.Collections.Immutable;
using System.Text.Json;
using Harper.Actors.Borders;
using Harper.Actors.Databases;
using Harper.Actors.Residency;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Residency;
using Harper.Core.Storage;
using Harper.Core.Transactions;

namespace Harper.Actors.Writing;

/// <summary>The forward stage: passes a write to another node, whose <see cref="ForwardedWrites"/> takes it. Safe for any thread.</summary>
internal sealed class WriteForwarding(SpreadTables tables)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20), ConfirmationPatience = TimeSpan.FromSeconds(110), Echo = TimeSpan.FromSeconds(3);

    public static WriteResult Unknown(NodeName node, string why) => WriteResult.Of(new OperationError(
        502, $"The write was passed on to {node}, and may or may not have taken effect, because {why}: read its records before you send it anew"));

    /// <summary>The next node is asked only if the one before it has surely stored nothing.</summary>
    public async Task<WriteResult> SendAsync(PendingWrite write, WritePlan plan, ImmutableArray<NodeName> nodes)
    {
        var (writes, reasons, unavailable) = (write.Writes, new List<string>(), (WriteResult?)null);
        var passed = new PassedWrite(write.Database.Name, writes.ToRequest(write.User), write.Wish)
        {
            Sender = tables.Peers.Self,
            Hops = plan.IsFinal ? default : (byte)(write.Hops - 1),
            MaySplit = writes.MaySplit,
            Strict = [.. StrictWrites.StrictIn(write).Select(table => table.Name)],
        };
        foreach (var node in nodes)
        {
            var (outcome, failure) = await AskAsync(node, write, passed).ConfigureAwait(false);
            if (outcome is null or { Result.Case: WriteCase.Unavailable })
            {
                reasons.Add($"{node}: {failure}");
                unavailable ??= outcome?.Result;
                continue;
            }

            for (int at = 0, next = 0; next < outcome.Keys.Length; at++)
                if (writes[at].KeyOrigin == KeyOrigin.Counted) writes.Replace(at, writes[at] with { Key = outcome.Keys[next++] });
            if (outcome.Result.Written is { Stamp.Version: > 0 } written) await FollowAsync(write.Database, written, plan.ComesBack).ConfigureAwait(false);
            return outcome.Result;
        }

        var why = reasons.Count == 0 ? "none is known" : string.Join("; ", reasons);
        return unavailable ?? WriteResult.Unwritten(new OperationError(502, $"No {plan.Whom} takes the write, so nothing was written ({why})"));
    }

    /// <summary>Lets the caller read here what it has written there. The write is stored, so nothing that happens here fails it.</summary>
    private static async Task FollowAsync(IDatabaseHandle database, CommitResult.Written written, bool comesBack)
    {
        database.Passed?.Note(written.Stamp);
        await database.WaitUntilAsync(HasArrived, Echo, CancellationToken.None).ConfigureAwait(false);

        bool HasArrived() => (!comesBack || database.VersionOf(written.Stamp.Origin) >= written.Stamp.Version) && written.NewAttributes.All(IsKnown);

        bool IsKnown(string name) => database.Engine.Catalog.Tables.Values.Any(table =>
            name.StartsWith($"{table.Name}.", StringComparison.Ordinal) && table.Find(name[(table.Name.Value.Length + 1)..]) is not null);
    }

    /// <returns>What became of the write, or why the node has not begun it.</returns>
    private async Task<(PassedOutcome? Outcome, string? Failure)> AskAsync(NodeName node, PendingWrite write, PassedWrite passed)
    {
        var takesWrites = tables.Peers.TakesWrites(node);
        var earlier = takesWrites == true ? null : EarlierPassing.For(tables, write, passed);
        if (takesWrites != true && earlier is null)
            return (null, takesWrites is null ? "it has not been connected since this node started" : "it runs an earlier version, so upgrade it");
        var question = earlier?.Question ?? new HolderQuestion(HolderTopic.Write, passed.Database, write.Writes[0].Table) { Body = passed.Write() };
        var patience = Patience + TimeSpan.FromMilliseconds(question.Body.Length / 1000)
            + (write.Wish.Nodes == 0 ? default : write.Wish.Timeout ?? ConfirmationPatience);
        var (answer, failure, mayHaveBegun) = await tables.Peers.PassAsync(node, question, patience, write.Cancellation).ConfigureAwait(false);
        if (failure?.TrimEnd('.') is { } reason) return (mayHaveBegun ? new(Unknown(node, $"no answer came ({reason})"), []) : null, reason);
        try
        {
            return (PassedOutcome.Read((earlier?.OutcomeIn(answer, node) ?? answer).Span), null);
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or StoreException or JsonException)
        {
            return (new(Unknown(node, "its answer cannot be read"), []), null);
        }
    }
}
