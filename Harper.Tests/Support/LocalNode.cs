using System.Text;
using Harper.Actors.Databases;
using Harper.Core.Time;
using Harper.Host.Composition;
using Harper.Host.Configuration;

namespace Harper.Tests.Support;

/// <summary>
/// A whole node in this process, with the settings and the client of a <see cref="HostProcess"/> at a fifth of the cost. A spec needs a process only for what
/// a process has: a kill, signals, an exit code, memory of its own, or the operation <c>restart</c>.
/// </summary>
internal sealed class LocalNode : TestNode
{
    private readonly Dictionary<string, string> _environment;
    private Task<HarperHost>? _host;

    public LocalNode(string address, params (string Key, string Value)[] environment)
        : base(address) => _environment = HostProcess.EnvironmentOf(this, environment);

    public IClock Clock { get; init; } = new SystemClock();

    public override bool IsRunning => _host is { IsFaulted: false };

    public HarperHost Running => _host!.Result;

    public IDatabaseDirectory Databases => Running.Databases!;

    protected override bool IsReady => _host is { IsCompletedSuccessfully: true };

    public override void Start(params string[] arguments)
    {
        if (IsRunning) throw new InvalidOperationException($"The node {Address} runs already.");
        _host = Task.Run(async () =>
        {
            var output = TextWriter.Synchronized(new Lines(Keep));
            try
            {
                return await HarperHost.StartAsync(new HarperConfigLoader(_environment, arguments) { Clock = Clock }, output, output, default);
            }
            catch (Exception failure)
            {
                Keep(failure.ToString());
                throw;
            }
        });
    }

    public async Task<LocalNode> StartAndWaitAsync()
    {
        await StartAgainAsync();
        return this;
    }

    /// <summary>What a process does between SIGTERM and its stop.</summary>
    public async Task DrainAsync() => await (await _host!).DrainAsync();

    public override async Task StopAsync()
    {
        if (Interlocked.Exchange(ref _host, null) is not { } starting) return;
        await ((Task)starting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (starting.IsCompletedSuccessfully) await starting.Result.DisposeAsync();
    }

    protected override Task EndNowAsync() => StopAsync();

    private sealed class Lines(Action<string> keep) : TextWriter
    {
        private readonly StringBuilder _line = new();

        public override Encoding Encoding => Encoding.UTF8;

        public override void Write(char value)
        {
            if (value != '\n')
            {
                _line.Append(value);
                return;
            }

            keep(_line.ToString());
            _line.Clear();
        }
    }
}
