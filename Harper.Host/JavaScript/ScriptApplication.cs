using System.Text.Json;
using Harper.Actors.Components;
using Harper.Actors.Outside;
using Harper.Actors.Resources;
using Harper.Core.Identity;
using Harper.Core.Schema;
using Harper.Host.JavaScript.Calls;
using Harper.Host.JavaScript.Engine;
using Harper.Host.JavaScript.Reading;

namespace Harper.Host.JavaScript;

/// <summary>One loaded version of an application: its isolates, what their code may call, and the resources that it exports.</summary>
internal sealed class ScriptApplication : IRunningApplication
{
    private readonly ScriptServices _services;
    private readonly ScriptValues _values = new();
    private readonly HttpClient _client;
    private readonly IsolatePool _pool;
    private readonly List<IDisposable> _rules = [];

    public ScriptApplication(ApplicationSource source, ScriptServices services, ScriptLog log)
    {
        (_services, Component, Tables) = (services, source.Component, source.Tables);
        _client = new HttpClient(FetchCalls.Tune(GuardedFetch.HandlerFor(services.Settings.Hosts.Addresses))) { Timeout = Timeout.InfiniteTimeSpan };
        var caches = new CacheCalls();
        _pool = new IsolatePool(services.Settings, log, isolate =>
        {
            var asker = new AskerCalls(services);
            return
            [
                asker, new NodeCalls(source, services, _values, log, isolate.Index, asker), new FileCalls(source.Folder, services.Settings),
                new ByteCalls(services.Settings), new FetchCalls(_client, services.Settings), new SchemaCalls(source.Tables, services, _values),
                new RecordCalls(services, _values, isolate, asker), new EventCalls(services, _values, asker, log),
                new NeighbourCalls(source.Component, services, _values), new CurveCalls(), caches,
            ];
        });
    }

    public string Component { get; }

    public IReadOnlyList<IResource> Resources { get; private set; } = [];

    public IReadOnlyList<string> Warnings { get; private set; } = [];

    public IReadOnlyList<DeclaredTable> Tables { get; private set; }

    public async Task StartAsync(CancellationToken cancellation)
    {
        var exports = JsonSerializer.Deserialize<ScriptExports>(await _pool.StartAsync(cancellation).ConfigureAwait(false), JsonSerializerOptions.Web)!;
        Resources = [.. exports.Resources.Select(export => new ScriptResource(export, _pool, _values, _services) { ContentTypes = exports.ContentTypes })];
        Warnings = exports.Warnings;
        foreach (var function in exports.Computed) Tables = function.AddTo(Tables);
        foreach (var rule in exports.Residency)
            _rules.Add(await _services.Data.SetResidencyAsync(new DatabaseName(rule.Database), new TableName(rule.Table), rule.In(_pool, _values)).ConfigureAwait(false));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var rule in _rules) rule.Dispose();
        await _pool.DisposeAsync().ConfigureAwait(false);
        _client.Dispose();
    }
}

/// <summary>What the code has declared once it is loaded (<c>exports.js</c>).</summary>
internal sealed record ScriptExports(
    ExportedResource[] Resources, ScriptResidency[] Residency, ComputingFunction[] Computed, string[] ContentTypes, string[] Warnings);

/// <param name="Name">The name of the class; null for the handlers of <c>server.http</c>.</param>
/// <param name="Table">The table that the class extends; null: none.</param>
/// <param name="Inherited">The methods that the class leaves as its table has them. They are answered without JavaScript.</param>
/// <param name="DecidesAccess">The class may let callers in that have not logged in.</param>
internal sealed record ExportedResource(string Path, string? Name, string[] Methods, string? Database, string? Table, string[] Inherited, bool DecidesAccess)
{
    public bool HasParameters { get; init; }
}
