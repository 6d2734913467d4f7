using System.Runtime.InteropServices;
using Harper.Storage.Rocks;
using NativeImport;

namespace Harper.Host.Composition;

/// <summary>RocksDB's native library. A build has it for one platform, so a program that was copied to another finds none.</summary>
internal static class StoreLibrary
{
    /// <param name="loading">Runs <see cref="Load"/>.</param>
    public static async Task<RocksStoreFactory> CreateFactoryAsync(Task loading, RocksSettings settings)
    {
        await loading.ConfigureAwait(false);
        return new RocksStoreFactory(settings);
    }

    /// <exception cref="HostStartException">The library is missing, or this system cannot load it.</exception>
    public static void Load()
    {
        try
        {
            RocksStoreFactory.LoadLibrary();
        }
        catch (TypeInitializationException failure) when (failure.GetBaseException() is NativeLoadException)
        {
            var platform = RuntimeInformation.RuntimeIdentifier;
            throw new HostStartException(
                $"this build has no RocksDB that loads on {platform}: take the download for that platform, or build your program with -r {platform}. "
                + "Linux needs glibc 2.34 or newer",
                HostStartException.StoreFailed);
        }
    }
}
