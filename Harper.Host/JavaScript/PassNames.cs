using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Harper.Actors.Operations;

namespace Harper.Host.JavaScript;

/// <summary>
/// Code names a caller by a text. The user's name would not do for a caller with a <see cref="Pass"/>, since two tokens of one person may have different claims.
/// So each pass gets a random prefix for that name, which is known as long as the pass is in use. Safe for any thread.
/// </summary>
internal sealed class PassNames
{
    private const int SweepEvery = 4096;

    private readonly ConditionalWeakTable<Pass, Named> _byPass = [];
    private readonly ConcurrentDictionary<string, WeakReference<Named>> _byName = new();
    private int _made;

    public string? NameOf(Caller caller) => caller.Pass is { } pass ? _byPass.GetOrAdd(pass, Add, caller).Name : caller.User;

    public Caller? Find(string name) => _byName.TryGetValue(name, out var weak) && weak.TryGetTarget(out var named) ? named.Caller : null;

    private Named Add(Pass pass, Caller caller)
    {
        if (Interlocked.Increment(ref _made) % SweepEvery == 0)
            foreach (var gone in _byName.Where(one => !one.Value.TryGetTarget(out _))) _byName.TryRemove(gone);
        var named = new Named($"{Guid.NewGuid():N}:{caller.User}", caller with { Seen = null, WriteName = null });
        _byName[named.Name] = new(named);
        return named;
    }

    private sealed record Named(string Name, Caller Caller);
}
