namespace Harper.Tests.Histories;

internal enum TransactionOutcome { Committed, Aborted, Unknown }

/// <summary>Appends a value that no other step appends, or reads a whole list.</summary>
internal sealed record ListStep(int Key, int? Appended, int[]? Read = null);

internal sealed record ListTransaction(double Began, double Ended, TransactionOutcome Outcome, List<ListStep> Steps)
{
    public override string ToString() => $"{Began:0.0}-{Ended:0.0} {Outcome}: " + string.Join(
        ", ", Steps.Select(step => step.Read is null ? $"{step.Key} += {step.Appended}" : $"{step.Key} = [{string.Join(' ', step.Read)}]"));
}

/// <summary>
/// Checks a history for strict serializability. The longest read of a list gives the order of its appends, and so the dependencies between
/// transactions. Together with their order in real time, these must have no cycle.
/// </summary>
internal sealed class ListAppendChecker
{
    private readonly Dictionary<ListTransaction, HashSet<ListTransaction>> _predecessors;

    private ListAppendChecker(IEnumerable<ListTransaction> history) =>
        _predecessors = history.ToDictionary(one => one, _ => new HashSet<ListTransaction>());

    /// <returns>A description of the first anomaly, or null.</returns>
    public static string? FindAnomaly(IReadOnlyCollection<ListTransaction> history)
    {
        var checker = new ListAppendChecker(history);
        var byKey = from one in history from key in one.Steps.Select(step => step.Key).Distinct() group one by key;
        foreach (var users in byKey)
            if (checker.AddDependencies(users.Key, [.. users]) is { } anomaly) return anomaly;
        checker.AddRealTime(history);
        return checker.FindCycle();
    }

    private static bool IsCommitted(ListTransaction transaction) => transaction.Outcome == TransactionOutcome.Committed;

    private string? AddDependencies(int key, List<ListTransaction> users)
    {
        var writers = users.SelectMany(one => AppendsOf(one.Steps).Select(value => (value, one))).ToDictionary();
        var reads = (
            from reader in users.Where(IsCommitted)
            from step in reader.Steps.Index()
            where step.Item.Key == key && step.Item.Read is not null
            select (Reader: reader, Values: step.Item.Read!, Own: AppendsOf(reader.Steps.Take(step.Index)))).ToList();
        var order = reads.Select(read => read.Values).MaxBy(values => values.Length) ?? [];
        if (order.Distinct().Count() < order.Length) return $"duplicate append to {key}: {string.Join(' ', order)}";
        foreach (var (index, value) in order.Index())
        {
            if (writers.GetValueOrDefault(value) is null or { Outcome: TransactionOutcome.Aborted }) return $"aborted read of {value} in {key}";
            if (index > 0) AddEdge(writers[order[index - 1]], writers[value]);
        }

        // An append that no read has seen comes after all reads. If its transaction never committed, it is part of no cycle.
        var unseen = writers.Keys.Except(order).Select(value => writers[value]).ToList();
        foreach (var (reader, values, own) in reads)
        {
            if (!order.AsSpan().StartsWith(values)) return $"incompatible order of {key}: {string.Join(' ', order)} and {reader}";
            if (!values.Where(value => writers[value] == reader).SequenceEqual(own)) return $"wrong own appends: {reader}";
            if (values is [.., var last]) AddEdge(writers[last], reader);
            if (values.Length < order.Length) AddEdge(reader, writers[order[values.Length]]);
            foreach (var writer in unseen) AddEdge(reader, writer);
        }

        return null;

        IEnumerable<int> AppendsOf(IEnumerable<ListStep> steps) => steps.Where(step => step.Key == key).Select(step => step.Appended).OfType<int>();
    }

    /// <summary>Keeps only the ended transactions that no other ended one follows, since the other edges are implied.</summary>
    private void AddRealTime(IReadOnlyCollection<ListTransaction> history)
    {
        var starts = history.Select(one => (Time: one.Began, IsEnd: false, Transaction: one));
        var ends = history.Where(IsCommitted).Select(one => (Time: one.Ended, IsEnd: true, Transaction: one));
        List<ListTransaction> latest = [];
        foreach (var (_, isEnd, transaction) in starts.Concat(ends).OrderBy(one => one.Time))
        {
            if (isEnd) latest = [.. latest.Where(one => one.Ended >= transaction.Began), transaction];
            else latest.ForEach(one => AddEdge(one, transaction));
        }
    }

    private void AddEdge(ListTransaction earlier, ListTransaction later)
    {
        if (earlier != later) _predecessors[later].Add(earlier);
    }

    /// <summary>Removes transactions in topological order. Each one that is left has a predecessor, so a walk backwards meets a cycle.</summary>
    private string? FindCycle()
    {
        var successors = _predecessors.SelectMany(one => one.Value.Select(earlier => (earlier, later: one.Key)))
            .ToLookup(edge => edge.earlier, edge => edge.later);
        var free = new Queue<ListTransaction>(_predecessors.Keys.Where(one => _predecessors[one].Count == 0));
        while (free.TryDequeue(out var next))
        {
            _predecessors.Remove(next);
            foreach (var later in successors[next])
                if (_predecessors[later].Remove(next) && _predecessors[later].Count == 0) free.Enqueue(later);
        }

        if (_predecessors.Keys.MinBy(one => one.Began) is not { } current) return null;
        List<ListTransaction> path = [];
        for (; !path.Contains(current); current = _predecessors[current].First()) path.Add(current);
        return $"cycle:\n{string.Join('\n', path.Skip(path.IndexOf(current)).Reverse())}";
    }
}
