namespace Harper.Host.Logging;

/// <summary>The loggers for the code of applications, whose entries have a level of their own.</summary>
internal sealed class ApplicationLoggers(ILoggerFactory loggers) : ILoggerFactory
{
    public const string Prefix = "Application.";

    public ILogger CreateLogger(string categoryName) =>
        loggers.CreateLogger(HarperLoggerProvider.IsForeign(categoryName) ? categoryName : Prefix + categoryName);

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose()
    {
    }
}
