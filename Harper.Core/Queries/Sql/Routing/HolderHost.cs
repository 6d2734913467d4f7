using Harper.Core.Identity;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Routing;
using Harper.Core.Search;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Sharing;

/// <summary>What the formulas of a <see cref="StatementPart"/> have on a holder. It has no deadline, so it bounds their work by their steps.</summary>
internal sealed class HolderHost(DateTimeOffset now) : ISqlHost
{
    public const long MostSteps = 100L * StretchWalk.MostLooked;

    private const long MostBytes = 16 << 20;

    public long Steps { get; private set; }

    public IQueryScope Scope => throw Refusal();

    public IShapes Shapes => throw Refusal();

    public DateTimeOffset Now => now;

    public long StepBytes => MostBytes;

    public MemoryLease Memory { get; } = new(new MemoryBudget(MostBytes));

    public static HolderHost At(long milliseconds) => new(DateTimeOffset.FromUnixTimeMilliseconds(milliseconds));

    public static SqlRun RunOf(StatementPart part) => new(At(part.Now), new SqlText(""), 0) { Session = part.Session };

    public static OperationError Refusal() => OperationError.Bad("only the node that runs the statement can do this");

    public double NextRandom() => throw Refusal();

    public IAsyncEnumerable<VisibleRecord> SearchAsync(DatabaseName database, TableName table, SearchQuery query) => throw Refusal();

    public VisibleRecord WithTexts(DatabaseName database, TableName table, in VisibleRecord record) => throw Refusal();

    public void CheckDeadline()
    {
        if (++Steps > MostSteps) throw Refusal();
    }

    public ValueTask PauseIfDueAsync() => ValueTask.CompletedTask;

    public long WriteScratch(ReadOnlySpan<byte> bytes) => throw Refusal();

    public void ReadScratch(long offset, Span<byte> into) => throw Refusal();
}
