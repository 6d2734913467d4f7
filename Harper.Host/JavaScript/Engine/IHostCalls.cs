using Microsoft.ClearScript.JavaScript;
using Microsoft.ClearScript.V8.FastProxy;

namespace Harper.Host.JavaScript.Engine;

/// <summary>A function that scripts call as <c>host.name(…)</c>, on their isolate's thread. Only plain values cross, never an object of the host.</summary>
/// <returns>Null, a text, a number, a boolean, bytes, or a <c>Task&lt;object?&gt;</c> of these, which becomes a promise unless it has completed.</returns>
internal delegate object? HostCall(in V8FastArgs arguments);

/// <summary>The functions of one subject, for one isolate. If the class is disposable, it is disposed with the isolate.</summary>
internal interface IHostCalls
{
    void AddTo(Dictionary<string, HostCall> host);
}

internal static class HostArguments
{
    public static string? TextOrNull(this in V8FastArgs arguments, int index) => arguments.IsAbsent(index) ? null : arguments.GetString(index);

    public static bool IsAbsent(this in V8FastArgs arguments, int index) => index >= arguments.Count || arguments.IsUndefined(index) || arguments.IsNull(index);

    public static byte[] Bytes(this in V8FastArgs arguments, int index)
    {
        using var view = arguments.Get<IArrayBufferView>(index);
        return view.Size == 0 ? [] : view.GetBytes();
    }
}
