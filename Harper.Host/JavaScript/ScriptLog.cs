namespace Harper.Host.JavaScript;

/// <summary>The node's log as one application writes to it: each entry begins with the application's name.</summary>
internal sealed partial class ScriptLog(string component, ILogger log)
{
    private const int MaxChars = 16 * 1024;

    public LogLevel Least => Enum.GetValues<LogLevel>().FirstOrDefault(log.IsEnabled, LogLevel.None);

    public void Write(LogLevel level, string text)
    {
        var shown = text.Length > MaxChars ? text[..MaxChars] + "…" : text;
        Log(level, component, shown);
    }

    [LoggerMessage(Message = "{Component}: {Text}")]
    private partial void Log(LogLevel level, string component, string text);
}
