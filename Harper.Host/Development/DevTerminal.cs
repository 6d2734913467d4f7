using System.Globalization;
using Harper.Host.Logging;

namespace Harper.Host.Development;

/// <summary>What <c>harper dev</c> prints: a line with the time for each event. It is also the node's log.</summary>
internal sealed class DevTerminal(TextWriter output, bool hasColours) : ILogger
{
    private const string Red = "31", Green = "32", Yellow = "33", Faint = "2";

    private readonly Lock _lock = new();

    public void Say(string text) => Write(text, null);

    public void Succeed(string text) => Write(text, Green);

    public void Warn(string text) => Write("warning: " + text, Yellow);

    public void Fail(string text) => Write("error: " + text, Red);

    public void Answered(string request, int status, TimeSpan took) =>
        Write(string.Create(CultureInfo.InvariantCulture, $"{request} {status} {took.TotalMilliseconds:0} ms"),
            status >= 500 ? Red : status >= 400 ? Yellow : Faint);

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (formatter(state, exception).Split(": ", 2) is not [var source, var text]) return;

        // The loop itself says what a load has found, and the node's own notes would bury those of the application.
        if (source == nameof(Components.Deployments) || (logLevel < LogLevel.Warning && eventId != LogSeverity.OfApplication)) return;
        var lines = string.Join('\n', text.Split('\n').Where(line => !IsFrameOfNode(line.TrimStart())));
        if (logLevel >= LogLevel.Error) Fail(lines);
        else if (logLevel == LogLevel.Warning) Warn(lines);
        else Say(lines);
    }

    private static bool IsFrameOfNode(string line) => line.StartsWith("--- End of", StringComparison.Ordinal)
        || (line.StartsWith("at ", StringComparison.Ordinal)
            && (line.Contains("/runtime/", StringComparison.Ordinal) || line.StartsWith("at System.", StringComparison.Ordinal)
                || line.StartsWith("at Harper.Host.Components.DotNet.", StringComparison.Ordinal)));

    private void Write(string text, string? colour)
    {
        // A request or a record may hold codes that a terminal would obey, or a line break that forges another event.
        var shown = string.Concat(text.ReplaceLineEndings("\n").TrimEnd().Select(letter =>
            char.IsControl(letter) && letter is not ('\n' or '\t') ? '?' : letter))
            .Replace("\n", "\n         ", StringComparison.Ordinal);
        var time = DateTime.Now.ToString("HH:mm:ss", CultureInfo.InvariantCulture);
        lock (_lock) output.WriteLine(hasColours ? $"\e[{Faint}m{time}\e[0m \e[{colour ?? "0"}m{shown}\e[0m" : $"{time} {shown}");
    }
}
