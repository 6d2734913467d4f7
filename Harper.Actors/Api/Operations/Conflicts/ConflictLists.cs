using System.Text.Json;
using Harper.Actors.Cluster;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Core.Commit;
using Harper.Core.Conflicts;
using Harper.Core.Identity;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Storage;

namespace Harper.Actors.Operations.Conflicts;

/// <summary>What one node asks another of its conflicts.</summary>
/// <param name="Tables">The names of the tables, by database.</param>
/// <param name="Id">Null: any conflict.</param>
/// <param name="Forget">The conflicts to take off the list; null: the question only reads.</param>
internal sealed record ConflictQuestion(Dictionary<string, string[]> Tables, Guid? Id, int Limit, Guid[]? Forget);

/// <param name="IsCut">A node has more conflicts than it gave.</param>
/// <param name="Unreached">The members whose conflicts are missing.</param>
internal sealed record GatheredConflicts(List<Conflict> Conflicts, bool IsCut, List<NodeFailure> Unreached);

/// <summary>
/// The lists of conflicts of all members as one. A conflict is kept only by the node that noticed it, and shown to those that get its table from there.
/// </summary>
internal sealed class ConflictLists(IDatabaseDirectory databases, MembershipView view, OtherNodes others)
{
    public const string Operation = "kept_conflicts";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);

    public async Task<GatheredConflicts> AskAllAsync(ConflictQuestion question, CancellationToken cancellation)
    {
        await view.WaitUntilReadyAsync(Deadline, cancellation).ConfigureAwait(false);
        var asking = others.All.Where(peer => !others.IsOriginal(peer)).Select(peer => AskAsync(peer, question, cancellation)).ToList();
        var (own, isCut) = await AnswerHereAsync(question, null).ConfigureAwait(false);
        var answers = await Task.WhenAll(asking).ConfigureAwait(false);
        return new GatheredConflicts(
            [.. Conflict.Join([.. own.Select(stored => ConflictCodec.Read(stored)), .. answers.SelectMany(answer => answer.Conflicts)]).Select(Renamed)],
            isCut || answers.Any(answer => answer.IsCut),
            [.. answers.SelectMany(answer => answer.Unreached)]);
    }

    /// <summary>Answers the question of another node.</summary>
    public async ValueTask<OperationAnswer> AnswerAsync(OperationCall call, CancellationToken cancellation)
    {
        var (found, isCut) = await AnswerHereAsync(QuestionIn(call), call.Caller.Node is { } node ? new NodeName(node) : null).ConfigureAwait(false);
        return new OperationAnswer(200, writer => JsonSerializer.Serialize(writer, new Answer(found, isCut), OtherNodes.Json));
    }

    private static ConflictQuestion QuestionIn(OperationCall call)
    {
        try
        {
            if (call.Fields.Element("question")?.Deserialize<ConflictQuestion>(OtherNodes.Json) is { Tables: not null } question) return question;
        }
        catch (JsonException)
        {
            // The error below says what to do.
        }

        throw OperationError.Bad($"{Operation} is what nodes ask of each other: use get_conflicts");
    }

    private Conflict Renamed(Conflict conflict) =>
        databases.Find(conflict.Database)?.Engine.Catalog.Find(conflict.Table) is { } table && FormerNames.RenamingOf(table) is { } renaming
            ? conflict.Under(renaming) : conflict;

    /// <param name="asker">Null: this node asks itself.</param>
    private async Task<(List<byte[]> Found, bool IsCut)> AnswerHereAsync(ConflictQuestion question, NodeName? asker)
    {
        var (found, isCut, bytes) = (new List<byte[]>(), false, 0L);
        var limit = Math.Clamp(question.Limit, 1, KeptConflicts.MaxCount);
        foreach (var (name, named) in question.Tables)
        {
            if (databases.Find(new DatabaseName(name)) is not { } database) continue;
            var catalog = database.Engine.Catalog;
            var sent = asker is { } peer ? view.Current.LinkWith(peer, LocalDatabase.Of(catalog)).Sends : null;
            var tables = (named ?? []).Select(table => catalog.Find(new TableName(table ?? "")))
                .Where(table => table is not null && (sent is null || (table.Replicate != false && sent.Allows(table.Name))))
                .Select(table => table!.Id).ToHashSet();
            if (question.Forget is { } ids)
            {
                await ForgetAsync(database, tables, ids).ConfigureAwait(false);
                continue;
            }

            var kept = database.Engine.ReadConflicts(tables, question.Id, limit + 1);
            var given = kept.Take(limit).TakeWhile(stored => (bytes += stored.Length) <= 2L * KeptConflicts.MaxBytes).ToList();
            isCut |= given.Count < kept.Count;
            found.AddRange(given);
        }

        return (found, isCut);
    }

    private static async Task ForgetAsync(IDatabaseHandle database, HashSet<int> tables, Guid[] ids)
    {
        var kept = database.Engine.ReadConflicts(tables, ids is [var only] ? only : null, KeptConflicts.MaxCount)
            .Select(stored => ConflictCodec.Read(stored).Id);
        if (kept.Intersect(ids).ToList() is { Count: > 0 } here)
            await database.CommitOrThrowAsync<CommitResult.Maintained>(new CommitRequest.ForgetConflicts([.. here])).ConfigureAwait(false);
    }

    private async Task<GatheredConflicts> AskAsync(NodeName peer, ConflictQuestion question, CancellationToken cancellation)
    {
        string reason;
        try
        {
            // With 'replicated: false' an earlier version says in plain words that it does not serve the operation.
            var answer = await others.CallAsync(peer, new { Operation, Question = question, Replicated = false }, Deadline, cancellation).ConfigureAwait(false);
            if (answer.Deserialize<Answer>(OtherNodes.Json) is { Conflicts: { } stored } given)
                return new GatheredConflicts([.. stored.Select(conflict => ConflictCodec.Read(conflict))], given.IsCut, []);
            reason = "it runs an earlier version, which notes no conflicts";
        }
        catch (Exception failure) when (failure is PeerCallException or JsonException or StoreException)
        {
            reason = failure.Message;
        }

        return new GatheredConflicts([], false, [new NodeFailure(peer.Value, reason)]);
    }

    private sealed record Answer(List<byte[]>? Conflicts, bool IsCut);
}
