using Harper.Core.Sql.Planning;

namespace Harper.Core.Sql.Nesting;

/// <summary>The detail of a call whose result has to be awaited. It is bound as a <see cref="SubSelect"/> over its arguments (ADR 53).</summary>
internal sealed class AwaitedCall(Func<object?[], ValueTask<object?>> apply)
{
    public bool IsVolatile { get; init; }

    /// <summary>With constant arguments it runs before planning, so that an index can use its result.</summary>
    public bool IsEager { get; init; }

    public RowSource RowsFor(OuterValues arguments) => new Result(apply, arguments);

    private sealed class Result(Func<object?[], ValueTask<object?>> apply, OuterValues arguments) : RowSource
    {
        public override SourceColumn[] Columns { get; } = [new("")];

        public override long Estimate => 1;

        public override IEnumerable<object?[]> Steps => [];

        public override async IAsyncEnumerable<object?[]> ReadAsync()
        {
            yield return [await apply(arguments.Values).ConfigureAwait(false)];
        }
    }
}
