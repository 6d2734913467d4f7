using System.Collections.Immutable;
using System.Diagnostics;
using Harper.Actors.Agreement;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Data;
using Harper.Actors.Residency;
using Harper.Actors.Routing;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Borders;

/// <summary>Takes writes to strict tables to a node inside their place, and takes those that other nodes pass on. Safe for any thread.</summary>
internal sealed class StrictWrites(SpreadTables tables, TableWrites writing)
{
    public const byte Topic = 60;

    /// <summary>How often a write looks for its place again, because the record, the rule or the nodes have just changed.</summary>
    private const int MostAttempts = 5;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20), ConfirmationPatience = TimeSpan.FromSeconds(110), Settling = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(10);

    public static List<TableDefinition> StrictIn(WriteList writes, DatabaseCatalog catalog) =>
        [.. Enumerable.Range(0, writes.Count).Select(at => writes[at].Table).Distinct().Select(catalog.Find).OfType<TableDefinition>()
            .Where(table => table.IsStrict)];

    public async Task<CommitResult.Written> CommitAsync(
        IDatabaseHandle database, WriteList writes, string? user, ConfirmationWish wish, CancellationToken cancellation)
    {
        try
        {
            await PrepareAsync(database, writes, cancellation).ConfigureAwait(false);
            for (var attempt = 1; ; attempt++)
            {
                var parts = await PartsAsync(database, writes, user, trustsOwn: attempt == 1, cancellation).ConfigureAwait(false);
                if (parts.Count > 1) return await CommitApartAsync(database, writes, parts, user, wish, cancellation).ConfigureAwait(false);
                try
                {
                    return await CommitAsync(database, writes, parts[0], user, wish, cancellation).ConfigureAwait(false);
                }
                catch (OperationError moved) when (attempt < MostAttempts && Border.IsOutside(moved.Message))
                {
                    await Task.Delay(Look * (attempt - 1) * 10, cancellation).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            writes.Release();
        }
    }

    /// <summary>Takes a write that another node has passed on, and never passes it further. That node has checked the caller's rights.</summary>
    public async Task<ReadOnlyMemory<byte>> AnswerAsync(RoutedTable table, RoutedQuestion question, CancellationToken cancellation)
    {
        var (_, request, wish) = PassedWrite.Read(question.Body.Span);
        var (database, writes) = (table.Table.Database, writing.NewList());
        try
        {
            // Until this node has heard of the rule, its streams would take the write across the border.
            if (table.Table.Definition is { IsStrict: false }) throw new OperationError(503, Border.Outside(table.Table.Name, table.Self));
            (writes.Steps, writes.Name) = (request.Steps, request.Name);
            for (var at = 0; at < request.Writes.Length; at++)
            {
                var write = request.Writes[at];
                var definition = tables.TakenFrom(question.Asker, database, write.Table);

                // Only the node that stores a counted key can remember that it has given it.
                if (write.KeyOrigin == KeyOrigin.Counted) write = TableEncoder.Of(definition).WithKey(write, writing.KeysOf(database, definition).Next());
                writes.Add(write, request.SentKeys?.GetValueOrDefault(at) ?? default);
            }

            var written = await writing.CommitHereAsync(database, writes, request.User, wish, cancellation).ConfigureAwait(false);
            var counted = Enumerable.Range(0, writes.Count).Where(at => writes[at].KeyOrigin == KeyOrigin.Counted).Select(at => writes[at].Key);
            return new PassedOutcome(written, [.. counted]).Write();
        }
        catch (Exception failure)
        {
            // An error in the place of an answer would tell the other node that nothing was begun.
            return PassedOutcome.Write(
                failure as OperationError ?? Unknown(table.Self, failure is OperationCanceledException ? "it is stopping" : "it has failed"));
        }
        finally
        {
            writes.Release();
        }
    }

    private static OperationError Unknown(NodeName node, string why) =>
        new(502, $"The write was passed on to {node}, and may or may not have taken effect, because {why}: read its records before you send it anew");

    private async Task PrepareAsync(IDatabaseHandle database, WriteList writes, CancellationToken cancellation)
    {
        var (catalog, hasToldKeys) = (database.Engine.Catalog, false);
        for (var at = 0; at < writes.Count; at++)
        {
            hasToldKeys |= writes[at].KeyOrigin == KeyOrigin.Told;

            // A patch of no record would leave a row without a place.
            if (writes[at] is { Mode: WriteMode.Patch } patch && catalog.Find(patch.Table) is { IsStrict: true, Residency.Rule.By: not null })
                writes.Replace(at, patch with { Mode = WriteMode.Upsert });
        }

        // A node outside has no rows by which its counter could go on after a start.
        if (hasToldKeys) await writing.MoveKeysOfHoldersAsync(database, writes, isTaken: false, cancellation).ConfigureAwait(false);
    }

    /// <summary>A table that has just been made, or has just got its rule, needs a moment to hear of the other nodes.</summary>
    private async Task<List<BorderPart>> PartsAsync(IDatabaseHandle database, WriteList writes, string? user, bool trustsOwn, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        for (var pause = Look; ; pause *= 2)
        {
            var (strict, isLate) = (StrictIn(writes, database.Engine.Catalog), Stopwatch.GetElapsedTime(began) > Settling);
            if (strict.Find(table => !Border.IsLaidOut(table)) is not { } young)
            {
                var places = new WritePlaces(tables, database, writes.ToRequest(user), trustsOwn);
                var found = await places.FindAsync(strict, cancellation).ConfigureAwait(false);
                if (isLate || !Array.Exists(found, place => place is { Nodes.IsEmpty: true })
                    || strict.TrueForAll(table => tables.Of(database, table).Routed.IsProven))
                    return BorderParts.Of(found, tables.Peers.Self, writes.MaySplit && !places.MovesTwice);
            }
            else if (isLate)
            {
                throw new OperationError(
                    503, $"The strict rule of '{young.Name}' is being set up, so nothing was written: try again")
                { RetryAfterSeconds = 1 };
            }

            tables.Peers.Wake();
            await Task.Delay(pause, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>One part follows the other, and none follows one that has failed.</summary>
    private async Task<CommitResult.Written> CommitApartAsync(
        IDatabaseHandle database, WriteList writes, List<BorderPart> parts, string? user, ConfirmationWish wish, CancellationToken cancellation)
    {
        var (done, stamp, added) = (new bool[writes.Count], default(Stamp), ImmutableArray<string>.Empty);
        for (var number = 0; number < parts.Count; number++)
        {
            var part = parts[number];
            try
            {
                var written = await CommitAsync(database, writes, part, user, wish, cancellation).ConfigureAwait(false);
                for (var i = 0; i < part.Writes.Count; i++) done[part.Writes[i]] = written.Done[i];
                (stamp, added) = (written.Stamp.Version > stamp.Version ? written.Stamp : stamp, [.. added.Union(written.NewAttributes)]);
            }
            catch (Exception failure) when (failure is OperationCanceledException || (failure is OperationError error && (number > 0 || MayHaveWritten(error))))
            {
                var open = failure is not OperationError known || MayHaveWritten(known) ? part.Writes : [];
                var rest = parts.Skip(number).SelectMany(later => later.Writes).Except(open);
                throw new PartlyWritten(done, open, [.. rest], (failure as OperationError)?.Message ?? "the time was up").ToError();
            }
        }

        return new CommitResult.Written(stamp, [.. done], added);

        static bool MayHaveWritten(OperationError error) => error.Status is 500 or 504
            || error.Message.Contains("may or may not", StringComparison.Ordinal) || error.Message.Contains("is not known", StringComparison.Ordinal);
    }

    private async Task<CommitResult.Written> CommitAsync(
        IDatabaseHandle database, WriteList all, BorderPart part, string? user, ConfirmationWish wish, CancellationToken cancellation)
    {
        var writes = part.Writes.Count == all.Count ? all : all.Part(part.Writes);
        var written = part.Nodes[0] == tables.Peers.Self
            ? await writing.CommitHereAsync(database, writes, user, wish, cancellation).ConfigureAwait(false)
            : await PassAsync(database, writes, part.Nodes, user, wish, cancellation).ConfigureAwait(false);
        for (var i = 0; writes != all && i < writes.Count; i++) all.Replace(part.Writes[i], writes[i]);
        return written;
    }

    /// <summary>The next node is asked only if the one before it has surely not begun.</summary>
    private async Task<CommitResult.Written> PassAsync(
        IDatabaseHandle database, WriteList writes, ImmutableArray<NodeName> nodes, string? user, ConfirmationWish wish, CancellationToken cancellation)
    {
        var strict = StrictIn(writes, database.Engine.Catalog).FirstOrDefault() ?? throw new OperationError(503, Border.Outside(writes[0].Table, nodes[0]));
        var spread = tables.Of(database, strict);
        var body = new PassedWrite(database.Name, writes.ToRequest(user), wish).Write();
        var question = spread.Question(HolderTopic.Routed) with { Body = new RoutedQuestion(Topic, spread.Self, spread.Routed.Layout.Id, [], body).Write() };
        var patience = Patience + TimeSpan.FromMilliseconds(body.Length / 1000) + (wish.Nodes == 0 ? default : wish.Timeout ?? ConfirmationPatience);
        var reasons = new List<string>();
        foreach (var node in nodes)
        {
            var (answer, failure, mayHaveBegun) = await tables.Peers.PassAsync(node, question, patience, cancellation).ConfigureAwait(false);
            if (failure is not null)
            {
                reasons.Add(mayHaveBegun ? throw Unknown(node, $"no answer came ({failure.TrimEnd('.')})") : $"{node}: {failure.TrimEnd('.')}");
                continue;
            }

            var (written, keys) = PassedOutcome.Read(RoutedAnswer.Read(answer, node, spread.Routed.Layout).Body.Span);
            for (int at = 0, next = 0; next < keys.Length; at++)
                if (writes[at].KeyOrigin == KeyOrigin.Counted) writes.Replace(at, writes[at] with { Key = keys[next++] });
            await FollowAsync(database, writes, written, cancellation).ConfigureAwait(false);
            return written;
        }

        throw new OperationError(502, $"No node of the strict place of '{spread.Name}' takes the write, so nothing was written ({string.Join("; ", reasons)})");
    }

    /// <summary>Makes sure that the caller can read here what it has written there.</summary>
    private static async Task FollowAsync(IDatabaseHandle database, WriteList writes, CommitResult.Written written, CancellationToken cancellation)
    {
        if (written.Stamp.Version == 0) return;
        database.Passed?.Note(written.Stamp);
        if (Enumerable.Range(0, writes.Count).Any(at => database.Engine.Catalog.Find(writes[at].Table) is { IsRouted: false }))
            await Arrival.WaitAsync(database, written.Stamp, Settling, cancellation).ConfigureAwait(false);
        for (var waited = TimeSpan.Zero; waited < Settling && !written.NewAttributes.All(IsKnown); waited += Look)
            await Task.Delay(Look, CancellationToken.None).ConfigureAwait(false);

        bool IsKnown(string name) => database.Engine.Catalog.Tables.Values.Any(table =>
            name.StartsWith($"{table.Name}.", StringComparison.Ordinal) && table.Find(name[(table.Name.Value.Length + 1)..]) is not null);
    }
}
