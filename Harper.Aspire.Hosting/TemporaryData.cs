namespace Harper.Aspire.Hosting;

/// <summary>The folder of clusters that keep nothing. It goes with the app host, which has stopped its nodes by then.</summary>
internal sealed class TemporaryData : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("harper-").FullName;

    public void Dispose()
    {
        try
        {
            Directory.Delete(Path, recursive: true);
        }
        catch (IOException)
        {
            // A node still writes there, and the system clears its temporary folder in time.
        }
    }
}
