namespace Harper.Core.Sql.Postgres;

internal sealed partial class PgLowering
{
    private PgStatement? _source;

    /// <summary>The parameters are the row that a formula gets, so no value is assumed or folded.</summary>
    public bool ParametersAreFields { get; init; }

    public VariableLowering Variables { get => field ??= new(DescribeWith); private init; }

    private void DescribeWith(VariableLowering variables)
    {
        var lowering = new PgLowering(context, run, [.. types], null) { Variables = variables };
        if (_source is PgStatement.Write write) _ = new WriteLowering(write, lowering);
        else if (_source is not null && BoundStatement.QueryOf(_source) is { } query) lowering.Query(query);
    }
}
