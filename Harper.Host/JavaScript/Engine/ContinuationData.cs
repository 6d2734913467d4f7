using System.Runtime.InteropServices;
using Harper.Core.Operations;
using Microsoft.ClearScript.V8;

namespace Harper.Host.JavaScript.Engine;

/// <summary>
/// V8 carries one value along every <c>await</c>, which tells <c>tables.Dog.put</c> the request that it belongs to. ClearScript does not wrap this part of V8's
/// API, so its five functions are called by their C++ names (docs/javascript.md says why).
/// </summary>
internal sealed unsafe class ContinuationData(nint library)
{
    /// <exception cref="OperationError">501: V8 is not installed for this platform.</exception>
    public static ContinuationData Find()
    {
        if (OperatingSystem.IsWindows()) throw new OperationError(501, "Applications in JavaScript run on Linux and macOS, not on Windows");
        var platform = $"{(OperatingSystem.IsMacOS() ? "osx" : "linux")}-{RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant()}";
        var file = $"ClearScriptV8.{platform}.{(OperatingSystem.IsMacOS() ? "dylib" : "so")}";
        return NativeLibrary.TryLoad(file, typeof(V8ScriptEngine).Assembly, null, out var found) ? new ContinuationData(found) : throw new OperationError(
            501, $"V8 is not installed for {platform}: put {file} from the package Microsoft.ClearScript.V8.Native.{platform} beside harper.dll");
    }

    /// <summary>Sets <c>globalThis[0]</c> to V8's object with the getter and the setter of that value. Only a script may call this, since it needs V8's current context.</summary>
    public void Expose()
    {
        var isolate = ((delegate* unmanaged<nint>)NativeLibrary.GetExport(library, "_ZN2v87Isolate10GetCurrentEv"))();
        var context = Member("_ZN2v87Isolate17GetCurrentContextEv", isolate);
        var set = (delegate* unmanaged<nint, nint, uint, nint, ushort>)NativeLibrary.GetExport(library, "_ZN2v86Object3SetENS_5LocalINS_7ContextEEEjNS1_INS_5ValueEEE");
        set(Member("_ZN2v87Context6GlobalEv", context), context, 0, Member("_ZN2v87Context22GetExtrasBindingObjectEv", context));
    }

    private nint Member(string name, nint of) => ((delegate* unmanaged<nint, nint>)NativeLibrary.GetExport(library, name))(of);
}
