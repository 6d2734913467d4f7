using System.Collections.Concurrent;
using Harper.Actors.Routing;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Transactions;
using Harper.Core.Values;

namespace Harper.Actors.Residency;

/// <summary>
/// What the records of a spread table were before they changed during one search. Replicas answer each round as of now, so a record may move from the part
/// of an index that is still to be read into the part that was read. With each answer they say which rows they have replaced since their last one.
/// </summary>
/// <param name="attributes">Those that decide where a record stands. Empty: any may.</param>
/// <param name="filter">All records that the search finds match it.</param>
internal sealed class EarlierRecords(SpreadTable table, TableDefinition definition, string[] attributes, SearchCondition? filter, double now)
{
    /// <summary>A write that is this much older than the search may have come to a replica only during the search.</summary>
    private const double OnItsWayMs = 1000;

    private const int MostChanged = 100_000;

    private readonly Lazy<Sieve?> _sieve = new(() => filter is null ? null : Sieve.Of(filter, isRouted: true));
    private readonly ConcurrentDictionary<NodeName, (CommitMark Mark, EarlierReplica? Earlier)> _asked = new(concurrencyLevel: 1, capacity: 4);
    private readonly VisibleRecords _visible = new(now);
    private readonly List<VisibleRecord> _heard = [];
    private HashSet<RecordKey>? _changed;
    private volatile bool _hasChangedLately;

    /// <summary>A replica no longer had all the rows that it has replaced.</summary>
    public bool AreLost { get; private set; }

    public bool HasEarlierReplicas => _asked.Values.Any(each => each.Earlier is not null);

    /// <summary>Null: no record can move within the walk, since all its records have one value, or it goes by the keys.</summary>
    public static EarlierRecords? Of(SpreadTable table, TableDefinition definition, IndexWalk walk, SearchCondition? filter, double now) =>
        walk.Attribute.Length == 0 || (walk.Range is { From: { } from, To: { } to } && from.Span.SequenceEqual(to.Span)) ? null
        : Of(table, definition, (walk.Order as MergedScan)?.Attributes ?? [walk.Attribute], filter, now);

    /// <summary>A computed attribute may read any other.</summary>
    public static EarlierRecords Of(SpreadTable table, TableDefinition definition, IEnumerable<string> attributes, SearchCondition? filter, double now) =>
        new(table, definition, attributes.Any(name => definition.Derived.Find(name) is not null) ? [] : [.. attributes.Distinct()], filter, now);

    /// <summary>The replica's side. The mark is read before the rows, so that the next answer names all that this one may lack.</summary>
    public static async Task<ReadOnlyMemory<byte>> AnswerAsync(SpreadTable table, WatchedQuestion question, CancellationToken cancellation)
    {
        var inner = question.Inner.IsEmpty ? null : HolderQuestion.Read(question.Inner);
        if (inner?.Topic is not (null or HolderTopic.Routed or HolderTopic.IndexAndCoverage or HolderTopic.MergedIndex))
            throw OperationError.Bad(HolderAnswers.UnknownTopic);
        var replaced = table.Notes?.Replaced ?? throw OperationError.NotFound("it has dropped the table");
        var mask = question.Attributes.Length == 0 ? ReplacedRows.Any : question.Attributes.Aggregate(0UL, (all, name) => all | ReplacedRows.MaskOf(name));
        var mark = new CommitMark(replaced.Want(mask, table.Now), table.Database.Engine.Counts.Commits, CommitMark.HashOf(table.Database.Engine.Positions));
        var answer = inner is null ? default : await HolderAnswers.AnswerAsync(table, inner, cancellation).ConfigureAwait(false);
        var since = question.Since;
        var rows = since.Life == mark.Life ? replaced.After(since.Commit, mask) : since == default || since.Versions == mark.Versions ? [] : null;
        return new WatchedAnswer(mark, rows, replaced.HasChangedLately(mask, table.Now), answer).Write();
    }

    /// <summary>Asks a node, which may be this one. Several may be asked at once.</summary>
    /// <param name="question">Null: the node is only asked for its replaced rows.</param>
    /// <exception cref="OperationError">It did not answer in time, or refused.</exception>
    public async Task<ReadOnlyMemory<byte>> AskAsync(NodeName node, HolderQuestion? question, TimeSpan patience, CancellationToken cancellation)
    {
        var (since, replica) = _asked.GetValueOrDefault(node);
        if (replica is null)
        {
            var watched = table.Question(HolderTopic.Watched) with { Body = new WatchedQuestion(since, attributes, question?.Write() ?? default).Write() };
            try
            {
                return Hear(node, WatchedAnswer.Read(await table.SendAsync(node, watched, patience, cancellation).ConfigureAwait(false)));
            }
            catch (OperationError refusal) when (since == default && IsOfEarlierVersion(refusal))
            {
                _asked[node] = (default, replica = new EarlierReplica(table, node, Hear));
            }
        }

        return await replica.AskAsync(question, patience, cancellation).ConfigureAwait(false);
    }

    /// <summary>Asks the nodes that have answered before. One that is silent adds nothing.</summary>
    public Task AskAllAsync(CancellationToken cancellation) => Task.WhenAll(_asked.Keys.Select(node =>
        SpreadTable.TryAsync(() => AskAsync(node, null, RowBorrowing.Patience, cancellation), static _ => "")));

    /// <summary>Those that were heard of since the last call, the oldest of each node first.</summary>
    /// <exception cref="OperationError">502: some are lost.</exception>
    public VisibleRecord[] Take()
    {
        lock (_heard)
        {
            if (AreLost) throw TooMany();
            VisibleRecord[] heard = [.. _heard];
            _heard.Clear();
            return heard;
        }
    }

    /// <summary>The records that may have moved on an <see cref="EarlierReplica"/> since the last call.</summary>
    public RecordKey[] TakeChanged()
    {
        lock (_heard) return Interlocked.Exchange(ref _changed, null) is { } keys ? [.. keys] : [];
    }

    /// <summary>Whether the record is still as it was created. Only its time of creation can tell.</summary>
    public bool IsAsCreated(in VisibleRecord record) =>
        definition.Attributes.FirstOrDefault(attribute => attribute.Assigned == AssignedTime.Created) is { } created
        && RecordReader.TryFind(record.Record, created.Name, out var value) && new ValueReader(value) is var time && time.Kind switch
        {
            ValueKind.Number => time.ReadNumber() == record.Version,
            ValueKind.Date => Math.Abs(time.ReadDate() - record.Version) < 1,
            _ => false,
        };

    public bool MayMatch(in VisibleRecord record) => _sieve.Value?.Passes(record.Record) != false;

    public bool IsNew(in VisibleRecord record) => record.Version > now - OnItsWayMs;

    /// <summary>Called when the search goes on without a node. The records that moved just before may be known only there.</summary>
    /// <exception cref="OperationError">502: records have moved lately.</exception>
    public void RefuseIfChanging()
    {
        if (_hasChangedLately || _asked.Values.Any(each => each.Earlier is { HasChangedLately: true }))
            throw Refusal("changed while a replica went away");
    }

    public OperationError TooMany() => Refusal("changed in more records than the nodes keep track of, or while a replica restarted");

    public OperationError Refusal(string what) =>
        new(502, $"The search may have missed records of {table}, because the attribute by which it went has {what}: try again, or sort by the key");

    private static bool IsOfEarlierVersion(OperationError refusal) => refusal.Message.Contains(HolderAnswers.UnknownTopic, StringComparison.Ordinal)
        || refusal.Message.Contains(HubQuestions.NotPassedOn, StringComparison.Ordinal);

    private void Hear(Change change)
    {
        if (change.Kind is ChangeKind.Delete or ChangeKind.Message || change.Operation == OriginatingOperation.Insert) return;
        if (change.Kind == ChangeKind.Patch && attributes.Length > 0 && !attributes.Any(name => change.Value.Shape.IndexOf(name) >= 0)) return;
        lock (_heard)
        {
            AreLost |= (_changed ??= []).Count == MostChanged;
            if (!AreLost) _changed.Add(new RecordKey(change.Key.Span.ToArray()));
        }
    }

    private ReadOnlyMemory<byte> Hear(NodeName node, WatchedAnswer answer)
    {
        _asked[node] = (answer.Mark, null);
        if (answer.HasChangedLately) _hasChangedLately = true;
        lock (_heard)
        {
            AreLost |= answer.Replaced is null;
            foreach (var (key, row) in answer.Replaced ?? [])
                if (_visible.TrySee(definition, key, row, out var record) && MayMatch(record)) _heard.Add(record);
        }

        return answer.Inner;
    }
}
