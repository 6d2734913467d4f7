using Harper.Actors.Residency;
using Harper.Core.Keys;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Sql.Sharing;

namespace Harper.Actors.Data;

/// <summary>How a session reads by key and counts. This class reads the node's own snapshot, and <see cref="SpreadReads"/> also asks replicas.</summary>
internal class TableReads
{
    private static readonly TableReads Local = new(), Spread = new SpreadReads();

    /// <param name="view">A view that <see cref="SessionView"/> has made. The other members take the same one.</param>
    public static TableReads Of(IReadView view) => view is SpreadView ? Spread : Local;

    public virtual ValueTask<VisibleRecord?> FindAsync(IReadView view, TableDefinition table, KeyName key, CancellationToken cancellation) =>
        view.TryRead(table, key, out var record) ? new(record) : default;

    public virtual IKeyLookup Find(IReadView view, TableDefinition table, List<KeyName> keys) => new OneByOne(this, view, table, keys);

    /// <summary>Whether this node has a row for each record, so that it can count them by itself.</summary>
    public virtual bool HasAllKeys(IReadView view, TableDefinition table) => true;

    /// <summary>The number of records as the replicas know it. Null: only this node's own count is known.</summary>
    public virtual ValueTask<long?> AskSizeAsync(IReadView view, TableDefinition table, CancellationToken cancellation) => default;

    /// <summary>Lets the replicas count, and fill the groups. Null: the caller must read the records.</summary>
    public virtual Task<long?> TallyAsync(
        IReadView view, TableDefinition table, SearchQuery counting, PartialGroups? groups, ReadSlices slices, CancellationToken cancellation) =>
        Task.FromResult<long?>(null);

    /// <summary>The replicas that scan the table in blocks. Null: the caller must read the records.</summary>
    /// <param name="tick">Throws at the deadline.</param>
    public virtual IShareReader? SharesOf(
        IReadView view, TableDefinition table, SearchCondition? condition, Metrics.TableCounts? counts, Action tick, CancellationToken cancellation) => null;

    /// <inheritdoc cref="Core.Sql.ISqlHost.CanPushDownTyped"/>
    public virtual bool CanPushDownTyped(IReadView view, TableDefinition table) => false;

    /// <summary>The replicas that join their shares of these tables. Null: the caller must join.</summary>
    public virtual Joiners? JoinersOf(IReadView view, TableDefinition[] tables, JoinedPart part, Action tick, CancellationToken cancellation) => null;

    private sealed class OneByOne(TableReads reads, IReadView view, TableDefinition table, List<KeyName> keys) : IKeyLookup
    {
        private int _next;

        public ValueTask<VisibleRecord?> NextAsync(CancellationToken cancellation) => reads.FindAsync(view, table, keys[_next++], cancellation);

        public void Dispose()
        {
        }
    }
}
