using System.Collections.Concurrent;
using Harper.Core.Operations;
using Harper.Host.JavaScript.Engine;
using Microsoft.ClearScript;
using Microsoft.ClearScript.V8;

namespace Harper.Host.JavaScript.Reading;

/// <summary>
/// Turns TypeScript into JavaScript with Microsoft's compiler. The compiler is large, so it has one engine apart from all applications, which is made for the
/// first file and ends some minutes after the last.
/// </summary>
internal sealed class TypeScriptCompiler : IDisposable
{
    private const int MaxChars = 2 << 20;
    private static readonly TimeSpan KeptFor = TimeSpan.FromMinutes(10), Deadline = TimeSpan.FromSeconds(45);

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, ConcurrentDictionary<(string File, string Text), string>> _latest = [];
    private Timer? _idle;
    private V8ScriptEngine? _engine;

    /// <summary>Compiles the files of one version of a component, for all its isolates. What the version before has compiled is taken over.</summary>
    public Func<string, string, string> For(string component)
    {
        var (before, made) = (_latest.GetValueOrDefault(component), _latest[component] = new());
        return (file, text) => made.GetOrAdd((file, text), source => before?.GetValueOrDefault(source) ?? Compile(file, text));
    }

    public void Dispose()
    {
        _idle?.Dispose();
        Release();
    }

    /// <exception cref="OperationError">The text has an error of syntax, which the message places.</exception>
    private string Compile(string file, string text)
    {
        if (text.Length > MaxChars) throw Failure($"{file}: a file of TypeScript has {MaxChars} characters at most");
        lock (_lock)
        {
            (_idle ??= new Timer(_ => Release())).Change(KeptFor, Timeout.InfiniteTimeSpan);
            var engine = _engine ??= Start();
            using var late = new CancellationTokenSource(Deadline);
            using var stopping = late.Token.Register(engine.Interrupt);
            try
            {
                return (string)engine.Invoke("compile", file, text);
            }
            catch (ScriptEngineException failure)
            {
                throw Failure(failure.Message);
            }
            catch (ScriptInterruptedException)
            {
                throw Failure($"{file} was not compiled within {Deadline.TotalSeconds} s");
            }
        }
    }

    private static OperationError Failure(string message) => new(500, message) { Kind = "LoadError" };

    private static V8ScriptEngine Start()
    {
        var engine = new V8ScriptEngine(V8ScriptEngineFlags.DisableGlobalMembers);
        IcuData.ReleaseSource();
        engine.Execute(V8Engine.Embedded("compiler/typescript.js")!);
        engine.Execute(V8Engine.Embedded("compiler/compile.js")!);
        return engine;
    }

    private void Release()
    {
        lock (_lock)
        {
            _engine?.Dispose();
            _engine = null;
            _latest.Clear();
        }
    }
}
