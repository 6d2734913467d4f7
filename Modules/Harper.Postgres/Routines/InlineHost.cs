using Harper.Core.Identity;
using Harper.Core.Memory;
using Harper.Core.Reading;
using Harper.Core.Search;
using Harper.Core.Sql;
using Harper.Core.Sql.Postgres;

namespace Harper.Actors.Postgres;

/// <summary>The host of a self-contained function. It cannot yield its thread, so it limits the time of a call instead.</summary>
internal sealed class InlineHost(ISqlHost outer) : ISqlHost
{
    private const int MaxSeconds = 10;

    private readonly long _deadline = Environment.TickCount64 + (MaxSeconds * 1000);

    public IQueryScope Scope => outer.Scope;

    public IShapes Shapes => outer.Shapes;

    public DateTimeOffset Now => outer.Now;

    public long StepBytes => outer.StepBytes;

    public MemoryLease Memory => outer.Memory;

    ISqlNode ISqlHost.Node => outer.Node;

    public double NextRandom() => outer.NextRandom();

    public IAsyncEnumerable<VisibleRecord> SearchAsync(DatabaseName database, TableName table, SearchQuery query) =>
        throw PgError.NotServed("reading a table in this function");

    public VisibleRecord WithTexts(DatabaseName database, TableName table, in VisibleRecord record) => record;

    public void CheckDeadline()
    {
        if (outer is ICallLimits limits)
        {
            limits.Step();
            return;
        }

        outer.CheckDeadline();
        if (Environment.TickCount64 > _deadline) throw PgError.Of("57014", $"one call of an immutable function may take {MaxSeconds} seconds");
    }

    public ValueTask PauseIfDueAsync()
    {
        CheckDeadline();
        return default;
    }

    public long WriteScratch(ReadOnlySpan<byte> bytes) => outer.WriteScratch(bytes);

    public void ReadScratch(long offset, Span<byte> into) => outer.ReadScratch(offset, into);
}
