using System.Reflection;
using System.Runtime.InteropServices;

namespace Harper.Host.JavaScript.Engine;

/// <summary>The 10 MB of tables behind <c>Intl</c>. V8 copies them out of an assembly when it starts, and nothing reads them there again.</summary>
internal static partial class IcuData
{
    private const int DontNeed = 4;

    /// <summary>Gives back the assembly's pages, which would stay resident beside the copy.</summary>
    public static unsafe void ReleaseSource()
    {
        if (!OperatingSystem.IsLinux()) return;
        var assembly = Assembly.Load("ClearScript.V8.ICUData");
        using var stream = assembly.GetManifestResourceStream(assembly.GetManifestResourceNames()[0]);
        if (stream is not UnmanagedMemoryStream mapped) return;
        var (start, page) = ((nint)mapped.PositionPointer, Environment.SystemPageSize);
        var (first, end) = ((start + page - 1) & -page, (start + (nint)mapped.Length) & -page);
        _ = Advise(first, end - first, DontNeed);
    }

    [LibraryImport("libc", EntryPoint = "madvise")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Advise(nint start, nint length, int advice);
}
