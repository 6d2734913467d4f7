namespace Harper.Core.Transactions;

/// <summary>Says which writes of a transaction may be skipped. Any other write that cannot be done aborts the transaction.</summary>
internal sealed class WriteSteps
{
    /// <summary>The field of a request that asks for skipping.</summary>
    public const string Allowance = "allow_skips";

    private readonly List<int> _ends = [];
    private readonly List<bool> _maySkip = [];

    /// <summary>The writes are one statement of SQL. One that skips all of its rows is answered with that, as in the original.</summary>
    public bool IsStatement { get; init; }

    /// <param name="end">How many writes the transaction has with this step.</param>
    public void Add(int end, bool maySkip)
    {
        _ends.Add(end);
        _maySkip.Add(maySkip);
    }

    public bool MaySkip(int write) => !IsStatement && _maySkip[StepOf(write)];

    /// <summary>What an error about a write begins with.</summary>
    public string PlaceOf(int write) => IsStatement ? "" : $"operations[{StepOf(write)}]: ";

    private int StepOf(int write) => ~_ends.BinarySearch(write, Comparer<int>.Create(static (end, sought) => end <= sought ? -1 : 1));
}
