using Harper.Tests.Support;

namespace Harper.Tests.Postgres;

/// <summary>Runs the statements of several sessions one at a time. A step ends when each session has its answer or waits for a lock.</summary>
/// <param name="countWaiters">Asks the server's lock table.</param>
internal sealed class InterleavedSessions(PgProbe[] probes, Func<Task<int>> countWaiters) : IDisposable
{
    private readonly Task<string>[] _answers = [.. probes.Select(_ => Task.FromResult("ready I"))];

    public PgProbe[] Probes => probes;

    public int Waiters => _answers.Count(answer => !answer.IsCompleted);

    public string States => string.Join(" / ", Enumerable.Range(0, probes.Length).Select(StateOf));

    /// <summary>The last answer of a session, or "waits".</summary>
    public string StateOf(int session) => _answers[session].IsCompleted ? _answers[session].Result : "waits";

    /// <returns>The states of all sessions.</returns>
    public async Task<string> StepAsync(int session, string sql)
    {
        _answers[session] = probes[session].AskAsync(sql);
        while (Array.FindAll(_answers, answer => !answer.IsCompleted) is [_, ..] running)
        {
            // A probe has a deadline, so this loop ends.
            await Wait.PassAsync(TimeSpan.FromMilliseconds(3), running);
            if (Waiters == running.Length && await countWaiters() == running.Length) break;
        }

        return States;
    }

    public Task RollBackAsync() => Task.WhenAll(probes.Select(async (probe, session) =>
    {
        if (!(await _answers[session]).EndsWith('I')) await probe.AskAsync("ROLLBACK");
        _answers[session] = Task.FromResult("ready I");
    }));

    public void Dispose() => Array.ForEach(probes, probe => probe.Dispose());
}
