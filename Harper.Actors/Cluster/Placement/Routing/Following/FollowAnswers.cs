using System.Collections.Immutable;
using Harper.Actors.Residency;
using Harper.Actors.TransactionLog;
using Harper.Core;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Residency;
using Harper.Core.Routing;
using Harper.Core.Routing.Following;
using Harper.Core.TransactionLog;

namespace Harper.Actors.Routing.Following;

/// <summary>Answers a node that has subscribers of a routed table, from this node's log and rows.</summary>
internal static class FollowAnswers
{
    public const byte Changes = 50, Latest = 51, Retained = 52, Content = 53, LatestWithReach = 56;

    /// <summary>How long a question is kept for which there is nothing new.</summary>
    public static readonly TimeSpan Held = TimeSpan.FromSeconds(5);

    private const int StretchBytes = LogFollower.StretchBytes, MostChanges = 512, MostScannedBytes = 16 << 20, LookMs = 200;

    public static async Task<ReadOnlyMemory<byte>> AnswerAsync(RoutedTable routed, RoutedQuestion question, CancellationToken token) => question.Topic switch
    {
        Changes when OriginQuestion.Read(question.Body) is var asked => (await HoldAsync(routed, asked, token).ConfigureAwait(false)).Write(asked),
        Latest or LatestWithReach => await LatestEvents.AnswerAsync(routed, question.Body, question.Topic == LatestWithReach, token).ConfigureAwait(false),
        Retained => RetainedKeys.Answer(routed, question.Body),
        ReplicaCopy.Topic => ReplicaCopy.Answer(routed, question.Body),
        SumBarrier.Topic => SumBarrier.Answer(routed.Table),
        Content => RoutedBlobs.Answer(routed, question.Body),
        _ => throw OperationError.Bad(HolderAnswers.UnknownTopic),
    };

    /// <summary>Whether the answer to a question may be seconds away without costing anything, so that other questions must not wait behind it.</summary>
    public static bool IsHeld(ReadOnlyMemory<byte> question)
    {
        try
        {
            question = HubQuestions.Innermost(question);
            return question.Span is [(byte)HolderTopic.Routed, ..] && HolderQuestion.Read(question).Body is { Span: [Changes, ..] } body
                && OriginQuestion.Read(RoutedQuestion.Read(body).Body).Waits;
        }
        catch (InvalidDataException)
        {
            // The answer says what is wrong with it.
            return false;
        }
    }

    /// <summary>What subscribers hear of an entry, in the order by which they count its changes.</summary>
    public static ImmutableArray<LoggedChange> ChangesOf(LoggedTransaction entry, TableName table) =>
        entry.Changes.RemoveAll(logged => !logged.IsTaken || logged.Change.Table != table);

    private static async Task<OriginStretch> HoldAsync(RoutedTable routed, OriginQuestion question, CancellationToken cancellation)
    {
        var database = routed.Table.Database;
        var log = new LogFollower(database, database.Engine.Positions, 0);
        if (!question.Waits) return await ReadAsync(routed, log, question, cancellation).ConfigureAwait(false);
        using var answered = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var (wait, until) = (new LogWait(database, answered.Token), Environment.TickCount64 + (long)Held.TotalMilliseconds);
        try
        {
            wait.Listen();
            var stretch = await ReadAsync(routed, log, question, cancellation).ConfigureAwait(false);
            while (stretch is { Transactions.IsEmpty: true, HasMore: false, IsShort: false } && Environment.TickCount64 < until && !wait.HasUnlogged)
            {
                // Once this node has left, no other can say that its last versions had nothing for the table.
                var hasPassed = stretch.Through > question.After;
                if (hasPassed && routed.Table.Tables?.Membership.Records.Find(routed.Self) is { IsLeaving: true }) break;
                log.After = stretch.From;
                await wait.UntilAsync(log, Math.Min(hasPassed ? LookMs : long.MaxValue, until - Environment.TickCount64)).ConfigureAwait(false);
                stretch = await ReadAsync(routed, log, question with { After = stretch.Through, From = stretch.From }, cancellation).ConfigureAwait(false);
            }

            return stretch;
        }
        finally
        {
            await answered.CancelAsync().ConfigureAwait(false);
        }
    }

    private static async Task<OriginStretch> ReadAsync(RoutedTable routed, LogFollower log, OriginQuestion question, CancellationToken cancellation)
    {
        var (database, origin, isOwn) = (routed.Table.Database, question.Origin, question.Origin == routed.Self);
        var (positions, table) = (database.Engine.Positions, routed.Table.Definition ?? throw OperationError.NotFound("it has dropped the table"));
        var end = Math.Min(question.Until, positions.Through.GetValueOrDefault(origin));
        var (found, through, changes, bytes, scanned) = (ImmutableArray.CreateBuilder<LoggedTransaction>(), question.After, 0, 0L, 0L);

        // No position is below its version, so the changes after a version lie after that position.
        for (log.After = Math.Max(question.After, question.From); through < end && !IsFull(); cancellation.ThrowIfCancellationRequested())
        {
            var stretch = log.ReadEntries(reaches: positions.Head);
            if (stretch.Transactions.IsEmpty) through = end;
            foreach (var entry in stretch.Transactions)
            {
                if (through >= end || IsFull()) break;
                (log.After, scanned) = (entry.Position, scanned + entry.Bytes);
                if (entry.Stamp.Origin == origin && entry.Stamp.Version > through) Take(entry);
            }

            if (scanned >= StretchBytes) await Task.Yield();
        }

        var floor = Math.Min(end, database.Engine.Positions.Floor.GetValueOrDefault(origin));
        return new OriginStretch(found.DrainToImmutable(), through)
        {
            HasMore = through < end,
            IsShort = question.After < floor,
            From = through < end || double.IsFinite(question.Until) ? 0 : positions.Head,
            Unlogged = database.Engine.Counts.Unlogged.GetValueOrDefault(table.Name),
            Owed = isOwn ? Owed(routed) : ImmutableDictionary<NodeName, double>.Empty,
        };

        bool IsFull() => Threshold.FollowedChanges.IsReached(changes, MostChanges) || bytes >= StretchBytes
            || (scanned >= MostScannedBytes && through > question.After);

        void Take(LoggedTransaction entry)
        {
            through = Math.Min(end, entry.Stamp.Version);

            // The log still has the changes of a dropped table of this name.
            if (entry.Stamp.Version > end || entry.Stamp.Version < table.Began || ChangesOf(entry, table.Name) is not { IsEmpty: false } own) return;
            found.Add(entry with { Changes = own });
            (changes, bytes) = (changes + own.Length, bytes + entry.Bytes);
        }
    }

    private static ImmutableDictionary<NodeName, double> Owed(RoutedTable routed) =>
        routed.Layout.Nodes.Where(node => node.Name != routed.Self).ToImmutableDictionary(node => node.Name, node => routed.Deliveries.OwedTo(node.Name));
}
