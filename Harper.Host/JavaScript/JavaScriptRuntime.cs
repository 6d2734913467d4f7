using Harper.Actors.Components;

namespace Harper.Host.JavaScript;

/// <summary>Runs <c>resources.js</c> on V8. Each application has isolates of its own, and V8 is loaded with the first of them.</summary>
internal sealed class JavaScriptRuntime(ScriptServices services, ILoggerFactory loggers) : IApplicationRuntime
{
    public async Task<IRunningApplication> LoadAsync(ApplicationSource source, CancellationToken cancellation)
    {
        var application = new ScriptApplication(source, services, new ScriptLog(source.Component, loggers.CreateLogger<JavaScriptRuntime>()));
        try
        {
            await application.StartAsync(cancellation).ConfigureAwait(false);
            return application;
        }
        catch
        {
            await application.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}
