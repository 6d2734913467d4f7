using Harper.Tests.Histories;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>
/// Adds and drops constraints and rewrites a table while other sessions write it. From the commit of a constraint on, every snapshot must satisfy it.
/// </summary>
internal sealed class MigrationWorkload(SimulatedCluster cluster) : SqlApplication(cluster, Tables)
{
    public static readonly string[] Tables = ["marks", "grades"];

    private const int Grades = 4, Null = -1;

    private static readonly string[] Violations = ["23502", "23503", "23505", "23514"];

    /// <summary>The object exists already, or is dropped meanwhile.</summary>
    private static readonly string[] DdlErrors = [.. Violations, "42710", "42P07", "42704", "55000"];

    private readonly Rule[] _rules = cluster.Setup.RandomFor("constraints").GetItems(Enum.GetValues<Rule>(), 3);
    private int _stamps;

    private enum Rule { Unique, UniqueIndex, ForeignKey, Check, NotNull }

    public override IEnumerable<StepSource> Steps =>
    [
        new(StepKind.WriteBesideMigration, 30, () => Begin(Write, Chance.Next(1, 4))),
        new(StepKind.Migrate, 20, () => Begin(Migrate, 1)),
    ];

    protected override string Schema => """
        CREATE TABLE IF NOT EXISTS grades (id int PRIMARY KEY);
        CREATE TABLE IF NOT EXISTS marks (stamp int PRIMARY KEY, grade int);
        INSERT INTO grades VALUES (0), (1), (2) ON CONFLICT DO NOTHING
        """;

    protected override SqlStatement Audit { get; } = new($"SELECT stamp, coalesce(grade, {Null}) FROM marks UNION ALL SELECT 0, id FROM grades");

    protected override void Check(List<SqlTransaction> history)
    {
        // A concurrent index takes several commits, so a statement that has failed may have left a part of its work.
        var drops = history.SelectMany(transaction => transaction.Plan.OfType<Drop>(), (transaction, drop) => (transaction, drop.Rule)).ToList();
        var additions = history.Where(transaction => transaction.Outcome == TransactionOutcome.Committed)
            .SelectMany(transaction => transaction.Kept.Select(done => done.Statement).OfType<Add>(), (transaction, add) => (transaction, add.Rule)).ToList();
        foreach (var reader in history.Where(transaction => transaction.Done is [.., { Answer.State: null } last] && last.Statement == Audit))
        {
            var rows = reader.Done[^1].Answer.Rows.ToLookup(row => row[0][0] == 0, row => row[1][0]);
            foreach (var (addition, rule) in additions.Where(added => added.transaction.Ended < reader.Began))
            {
                if (drops.Exists(drop => drop.Rule == rule && drop.transaction.Ended > addition.Began && drop.transaction.Began < reader.Ended)) continue;
                if (rows[false].Any()) Cluster.Reach(Branch.NewConstraintChecked);
                if (!Holds(rule, marks: [.. rows[false]], grades: [.. rows[true]]))
                    Assert.Fail($"A snapshot violates a committed constraint: {rule}\n{addition.Done[^1]}\n{reader.Done[^1]}");
            }
        }
    }

    private static bool Holds(Rule rule, List<int> marks, List<int> grades) => rule switch
    {
        Rule.Unique or Rule.UniqueIndex => marks.Where(grade => grade != Null).CountBy(grade => grade).All(count => count.Value == 1),
        Rule.ForeignKey => marks.TrueForAll(grade => grade == Null || grades.Contains(grade)),
        Rule.Check => marks.TrueForAll(grade => grade < Grades - 1),
        _ => !marks.Contains(Null),
    };

    private static string TextOfDrop(Rule rule) => rule switch
    {
        Rule.UniqueIndex => "DROP INDEX IF EXISTS marks_UniqueIndex",
        Rule.NotNull => "ALTER TABLE marks ALTER grade DROP NOT NULL",
        _ => $"ALTER TABLE marks DROP CONSTRAINT IF EXISTS marks_{rule}",
    };

    private static SqlStatement Statement(string text) => new(text) { Errors = Violations };

    private SqlMode AnyMode() => Any([SqlMode.Autocommit, SqlMode.ReadCommitted, .. Enum.GetValues<SqlMode>()]);

    private SqlTransaction Write()
    {
        var mode = AnyMode();
        if (Chance.Next(3) == 0) return new(mode, [Audit]);
        var count = mode == SqlMode.Autocommit ? 1 : Chance.Next(1, 3);

        // A concurrent index is enforced for the transactions that are open when its backfill ends.
        return new(mode, [.. Enumerable.Range(0, count).Select(_ => Change())]) { CommitErrors = _rules.Contains(Rule.UniqueIndex) ? ["23505"] : [] };
    }

    private SqlStatement Change()
    {
        var grade = Chance.Next(Grades);
        return Statement(Chance.Next(10) switch
        {
            < 3 => $"INSERT INTO marks VALUES ({++_stamps}, {(Chance.Next(6) == 0 ? "NULL" : $"{grade}")})",
            3 => $"INSERT INTO marks SELECT {(_stamps += 3) - 2} + g, g FROM generate_series(0, 2) g",
            4 => $"UPDATE marks SET grade = {grade} WHERE stamp = {_stamps - Chance.Next(3)}",
            5 => $"DELETE FROM marks WHERE grade = {grade} OR grade IS NULL",
            6 => "DELETE FROM marks",
            7 => $"DELETE FROM grades WHERE id = {grade}",
            _ => $"INSERT INTO grades VALUES ({grade}) ON CONFLICT DO NOTHING",
        });
    }

    private SqlTransaction Migrate()
    {
        var (rule, mode) = (Any(_rules), AnyMode());
        var statement = Chance.Next(8) switch
        {
            < 2 => new Drop(TextOfDrop(rule), rule),
            2 => new SqlStatement.Ddl(Any(["ALTER TABLE marks ALTER grade TYPE int USING grade + 0", "TRUNCATE marks"])),
            _ => Addition(rule, mayBeConcurrent: mode == SqlMode.Autocommit),
        };
        List<SqlStatement> plan = [statement with { Errors = DdlErrors }];
        if (mode != SqlMode.Autocommit && Chance.Next(2) == 0) plan.Insert(Chance.Next(2), Change());

        // A constraint is validated again at the commit if it depends on the writes of its own transaction.
        return new(mode, plan) { CommitErrors = Violations };
    }

    private SqlStatement.Ddl Addition(Rule rule, bool mayBeConcurrent)
    {
        var add = $"ALTER TABLE marks ADD CONSTRAINT marks_{rule}";
        if (rule is Rule.ForeignKey or Rule.Check)
        {
            add += rule == Rule.Check ? $" CHECK (grade < {Grades - 1})" : " FOREIGN KEY (grade) REFERENCES grades";
            return Chance.Next(3) switch
            {
                0 => new SqlStatement.Ddl($"{add} NOT VALID"),
                1 => new Add($"ALTER TABLE marks VALIDATE CONSTRAINT marks_{rule}", rule),
                _ => new Add(add, rule),
            };
        }

        var text = rule switch
        {
            Rule.Unique => $"{add} UNIQUE (grade)",
            Rule.UniqueIndex => $"CREATE UNIQUE INDEX {(mayBeConcurrent ? "CONCURRENTLY " : "")}marks_{rule} ON marks (grade)",
            _ => "ALTER TABLE marks ALTER grade SET NOT NULL",
        };
        return new Add(text, rule);
    }

    private sealed record Add(string Text, Rule Rule) : SqlStatement.Ddl(Text);

    private sealed record Drop(string Text, Rule Rule) : SqlStatement.Ddl(Text);
}
