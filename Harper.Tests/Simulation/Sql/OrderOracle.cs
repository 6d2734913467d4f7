using Harper.Tests.Histories;
using Xunit;

namespace Harper.Tests.Simulation;

/// <summary>Checks every snapshot of the tables of <see cref="OrderGenerator"/>, and that triggers, sequences and the queue act exactly once.</summary>
internal sealed class OrderOracle(List<SqlTransaction> history, bool hasTriggers)
{
    private readonly List<(SqlTransaction Transaction, Executed Done)> _writes =
        [.. history.SelectMany(transaction => transaction.Kept.Select(done => (transaction, done)))];

    private enum Table { Regions, Orders, Lines, Journal, Jobs, Tickets }

    public void Check()
    {
        var answered = history.SelectMany(transaction => transaction.Done).Where(done => done.Answer.State is null);
        if (HasDuplicate(answered.Where(done => done.Statement is OrderStatement.AddJob).Select(ValueOf)))
            Assert.Fail("A sequence returns a value twice");
        var taken = _writes.Where(write => write is { Transaction.Outcome: TransactionOutcome.Committed, Done.Statement: OrderStatement.TakeJob });
        if (HasDuplicate(taken.Where(write => write.Done.Answer.Rows is not []).Select(write => ValueOf(write.Done))))
            Assert.Fail("Two transactions have taken the same job");

        foreach (var reader in history)
        {
            var reads = reader.Done.FindAll(done => done is { Statement: OrderStatement.ReadAll, Answer.State: null });
            if (reads is [] || reads[^1].Statement != reader.Plan[^1]) continue;
            var rows = reads.SelectMany(done => done.Answer.Rows).ToLookup(row => (Table)row[0][0], row => Array.ConvertAll(row[1..], value => value[0]));
            var problem = FindViolation(rows) ?? FindWrongTotal(rows)
                ?? FindWrongLine(rows, reader.Began, reads[0].Ended) ?? FindWrongJob(rows, reader.Began, reads[0].Ended);
            if (problem is not null) Assert.Fail($"{problem}\n{string.Join('\n', reads)}");
        }
    }

    private static int ValueOf(Executed done) => done.Answer.Rows[0][0][0];

    private static bool HasDuplicate<T>(IEnumerable<T> values) where T : notnull => values.CountBy(value => value).Any(count => count.Value > 1);

    private static bool IsAcknowledgedBefore(SqlTransaction transaction, int time) =>
        transaction.Outcome == TransactionOutcome.Committed && transaction.Ended < time;

    private static string? FindViolation(ILookup<Table, int[]> rows)
    {
        var orders = rows[Table.Orders].Select(row => (Region: row[0], Id: row[1])).ToList();
        var lines = rows[Table.Lines].Select(Line.Of).ToList();
        if (HasDuplicate(orders) || HasDuplicate(lines.Select(line => (line.Order, line.Number))) || HasDuplicate(lines.Select(line => line.Stamp)))
            return "A snapshot has an order or a line twice";
        if (lines.Select(line => line.Order).Except(orders).Any()) return "A snapshot has a line without its order";
        var tickets = rows[Table.Tickets].Select(row => row[0]).Order().ToList();
        return tickets.SequenceEqual(Enumerable.Range(1, tickets.Count)) ? null : "Two transactions have held the same advisory lock";
    }

    private string? FindWrongTotal(ILookup<Table, int[]> rows)
    {
        if (!hasTriggers) return null;
        var lines = rows[Table.Lines].Select(Line.Of).ToList();
        var booked = rows[Table.Journal].ToLookup(row => row[1], row => row[2]);
        foreach (var stamp in booked.Select(changes => changes.Key).Union(lines.Select(line => line.Stamp)))
            if (booked[stamp].Sum() != lines.Find(line => line.Stamp == stamp).Amount) return $"A trigger has not fired exactly once\nline {stamp}";
        var areRight = rows[Table.Regions].All(row => row[1] == lines.Where(line => line.Order.Region == row[0]).Sum(line => line.Amount));
        return areRight ? null : "A trigger's update is lost";
    }

    /// <summary>The snapshot was taken between the two times. Only the journal shows a line that was deleted again.</summary>
    private string? FindWrongLine(ILookup<Table, int[]> rows, int earliest, int latest)
    {
        var unexplained = rows[Table.Lines].Select(row => Line.Of(row).Stamp).Concat(rows[Table.Journal].Select(row => row[1])).ToHashSet();
        foreach (var (transaction, done) in _writes)
        {
            if (done.Statement is not OrderStatement.AddLines insert || transaction.CommitBegan > latest) continue;
            var found = insert.Stamps.Count(unexplained.Remove);
            var mustHaveAll = hasTriggers && !insert.IsUpsert && (found > 0 || IsAcknowledgedBefore(transaction, earliest));
            if (mustHaveAll && found < insert.Stamps.Length) return $"An acknowledged line is missing from the journal\n{done}";
        }

        return unexplained.Count > 0 ? $"A snapshot has a line that was not committed\nline {unexplained.First()}" : null;
    }

    private string? FindWrongJob(ILookup<Table, int[]> rows, int earliest, int latest)
    {
        var unexplained = rows[Table.Jobs].Select(row => row[1]).ToList();
        var possible = _writes.FindAll(write => write.Transaction.CommitBegan < latest);
        var takers = possible.FindAll(write => write.Done.Statement is OrderStatement.TakeJob);

        // Without an answer, the client does not know which job it has taken.
        var unknown = takers.Count(write => write.Done.Answer.State is not null);
        var taken = takers.Where(write => write.Done.Answer.Rows is not []).ToLookup(write => ValueOf(write.Done), write => write.Transaction);
        foreach (var (transaction, done) in possible)
        {
            if (done.Statement is not OrderStatement.AddJob { Stamp: var stamp }) continue;
            var exists = unexplained.Remove(stamp);
            if (exists && taken[stamp].Any(taker => IsAcknowledgedBefore(taker, earliest))) return $"A job returns that was taken\n{done}";
            if (!exists && IsAcknowledgedBefore(transaction, earliest) && !taken.Contains(stamp) && --unknown < 0) return $"A job is lost\n{done}";
        }

        return unexplained is [var extra, ..] ? $"A snapshot has a job that was not committed, or has it twice\njob {extra}" : null;
    }

    private readonly record struct Line((int Region, int Id) Order, int Number, int Amount, int Stamp)
    {
        public static Line Of(int[] row) => new((row[0], row[1]), row[2], row[3], row[4]);
    }
}
