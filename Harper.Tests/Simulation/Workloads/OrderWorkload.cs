namespace Harper.Tests.Simulation;

/// <summary>Real SQL sessions run an order system on strongly consistent tables.</summary>
internal sealed class OrderWorkload(SimulatedCluster cluster) : SqlApplication(cluster, OrderGenerator.Tables)
{
    private readonly OrderGenerator _generator = new(cluster);

    public override IEnumerable<StepSource> Steps =>
    [
        new(StepKind.RunOrderSql, 45, () => Begin(_generator.Transaction, Chance.Next(1, 4))),
        new(StepKind.ChangeOrderSchema, 2, () => Begin(_generator.SchemaChange, 1)),
    ];

    protected override string Schema => _generator.Schema;

    protected override SqlStatement Audit => OrderGenerator.Audit;

    protected override void Check(List<SqlTransaction> history)
    {
        foreach (var done in history.SelectMany(transaction => transaction.Kept).Where(done => done.Answer.Count > 0))
        {
            if (done.Statement is OrderStatement.TakeJob) Cluster.Reach(Branch.JobTaken);
            if (done.Statement is OrderStatement.AddLines && _generator.HasTriggers) Cluster.Reach(Branch.TriggerFired);
        }

        new OrderOracle(history, _generator.HasTriggers).Check();
    }
}
