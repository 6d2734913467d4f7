using System.Runtime.InteropServices;

namespace Harper.Host.Restarts;

/// <summary>
/// Starts the program anew under the same process id. So a terminal, a container or a service manager keeps its process, all memory is given back, and a release
/// that was installed meanwhile takes over.
/// </summary>
internal static partial class ProcessImage
{
    /// <summary>Returns only where the system cannot do it. The caller then starts a new node within this process.</summary>
    public static void Replace()
    {
        if (!OperatingSystem.IsLinux()) return;
        var arguments = File.ReadAllText("/proc/self/cmdline").Split('\0')[..^1];
        _ = Execute(arguments[0], [.. arguments, null]);
    }

    [LibraryImport("libc", EntryPoint = "execvp", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Execute(string program, [In] string?[] arguments);
}
