namespace Harper.Core.Sql.Postgres;

/// <summary>Bounds the memory of all automata of one statement.</summary>
internal sealed class AutomatonCache(SqlRun run)
{
    private const int MinBytes = 1 << 20, MaxBytes = 8 << 20, TableBytes = 1024;

    private readonly List<RegexAutomaton> _automata = [];
    private readonly long _limit = Math.Clamp(run.Host.StepBytes, MinBytes, MaxBytes);
    private long _largestProgram;

    public long Bytes { get; private set; }

    public static AutomatonCache Of(SqlRun run) => run.Compiled("automata", "", (_, _) => new AutomatonCache(run));

    public void Add(RegexAutomaton automaton, int programBytes)
    {
        _automata.Add(automaton);
        _largestProgram = Math.Max(_largestProgram, programBytes);
        Grow(TableBytes + programBytes);
    }

    public void Grow(int bytes) => run.Host.Memory.Need(run.Held + (Bytes += bytes));

    /// <summary>Discards everything if the cache is full. A large program must leave room for its states.</summary>
    public void Trim()
    {
        if (Bytes <= _limit + (2 * _largestProgram)) return;
        foreach (var automaton in _automata) automaton.Clear();
        _automata.Clear();
        Bytes = 0;
    }
}
