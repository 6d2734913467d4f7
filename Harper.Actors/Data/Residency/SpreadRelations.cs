using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Queries;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;

namespace Harper.Actors.Residency;

/// <summary>Fetches the records of spread tables that a query reaches through relationships: those that a page names by key in one batch.</summary>
internal sealed class SpreadRelations(DataSession session, TableAccess table, ImmutableArray<QueryReach> reach, SelectionWriter? writer) : RelatedRecords
{
    public const long PageBytes = 1 << 20;

    private const int MostKeys = 10_000;

    private static readonly JsonWriterOptions Unread = new() { Encoder = ExactValue.Encoder, SkipValidation = true };

    public override bool AreRemote => true;

    /// <summary>Null: the search and the selection reach no spread table.</summary>
    public static SpreadRelations? Reached(DataSession session, TableAccess table, SearchQuery? search, SelectionWriter? writer) =>
        QueryReach.Of(table.DatabaseName, table.Definition, search, writer?.Selection, session) is { IsEmpty: false } reach && reach.Any(IsSpread)
            ? new SpreadRelations(session, table, reach, writer)
            : null;

    /// <summary>Fetches ahead. What fails or does not fit is left to the read that needs it.</summary>
    public Task FetchAsync(IEnumerable<VisibleRecord> page, CancellationToken cancellation) =>
        FetchAsync(table.DatabaseName, table.Definition, [.. page], reach, cancellation);

    public override async ValueTask PrepareAsync(VisibleRecord record, SearchCondition? condition, CancellationToken cancellation)
    {
        await FetchAsync([record], cancellation).ConfigureAwait(false);
        await RehearseAsync(record, condition, cancellation).ConfigureAwait(false);
    }

    public override async IAsyncEnumerable<VisibleRecord> PreparedAsync(
        IAsyncEnumerable<VisibleRecord> records, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var source = records.GetAsyncEnumerator(cancellation);
        await using var closing = source.ConfigureAwait(false);
        for (var hasMore = true; hasMore;)
        {
            var page = new List<VisibleRecord>();
            for (var bytes = 0L; page.Count < SpreadView.PageRecords && bytes < PageBytes
                && (hasMore = await source.MoveNextAsync().ConfigureAwait(false));)
            {
                page.Add(source.Current.Copy());
                bytes += source.Current.Record.Values.Length;
            }

            await FetchAsync(page, cancellation).ConfigureAwait(false);
            foreach (var record in page)
            {
                await RehearseAsync(record, null, cancellation).ConfigureAwait(false);
                yield return record;
            }
        }
    }

    private static bool IsSpread(QueryReach step) => step.All().Any(each => each.Other.Residency is not null);

    /// <summary>An answer cannot take back half a record, so the record is first written where it does no harm, until nothing lacks.</summary>
    private async ValueTask RehearseAsync(VisibleRecord record, SearchCondition? condition, CancellationToken cancellation)
    {
        while (!session.Lent.TryStep(Rehearse, cancellation)) await session.Lent.FetchAsync(cancellation).ConfigureAwait(false);

        void Rehearse()
        {
            using var nowhere = new Utf8JsonWriter(Stream.Null, Unread);
            if (condition?.Matches(record.Record) != false) writer?.Write(record, nowhere);
        }
    }

    private async Task FetchAsync(
        DatabaseName database, TableDefinition owner, List<VisibleRecord> owners, ImmutableArray<QueryReach> steps, CancellationToken cancellation)
    {
        foreach (var step in steps.Where(step => IsSpread(step) && (step.Relationship.To ?? step.Other.PrimaryKey) == step.Other.PrimaryKey))
        {
            var (found, lacking) = Look(new RelatedTable(step.Relationship, owner, step.Other, session) { OwnerDatabase = database }, owners);
            if (lacking.Count > 0)
            {
                using var cursor = ((SpreadView)((IQueryScope)session).ViewWithHiddenRows(step.Relationship.Database)).Over(step.Other, lacking);
                try
                {
                    for (var bytes = 0L; bytes < SpreadTable.BatchBytes && await cursor.NextAsync(cancellation).ConfigureAwait(false) is { } record;)
                    {
                        session.Lent.Keep(step.Other, record.Key, record);
                        found.Add(record);
                        bytes += record.Record.Values.Length;
                    }
                }
                catch (OperationError failure) when (failure.Status == 502)
                {
                    return;
                }
            }

            await FetchAsync(step.Relationship.Database, step.Other, found, step.Further, cancellation).ConfigureAwait(false);
        }
    }

    private (List<VisibleRecord> Found, HashSet<RecordKey> Lacking) Look(RelatedTable related, List<VisibleRecord> owners)
    {
        var (found, bytes, lacking) = (new List<VisibleRecord>(), 0L, session.Lent.Noted = []);
        try
        {
            foreach (var record in owners.TakeWhile(_ => lacking.Count < MostKeys).SelectMany(owner => related.Of(owner.Record)).DistinctBy(each => each.Key))
            {
                if ((bytes += record.Record.Values.Length) > SpreadTable.BatchBytes) break;
                found.Add(record);
            }

            return (found, lacking);
        }
        finally
        {
            session.Lent.Noted = null;
        }
    }
}
