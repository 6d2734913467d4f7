using Harper.Core.Storage.Layout;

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

    public static void Write(ByteBuilder to, WriteSteps? steps)
    {
        to.Byte(steps is null ? (byte)0 : steps.IsStatement ? (byte)1 : (byte)2).Number(steps?._ends.Count ?? 0);
        for (var i = 0; i < steps?._ends.Count; i++) to.Number(steps._ends[i]).Byte(steps._maySkip[i] ? (byte)1 : (byte)0);
    }

    public static WriteSteps? Read(ref ByteParser parser)
    {
        var steps = parser.Byte() is > 0 and var kind ? new WriteSteps { IsStatement = kind == 1 } : null;
        for (var count = parser.Count(); count > 0; count--) steps?.Add((int)parser.Number(), parser.Byte() != 0);
        return steps;
    }

    private int StepOf(int write) => ~_ends.BinarySearch(write, Comparer<int>.Create(static (end, sought) => end <= sought ? -1 : 1));
}
