namespace Harper.Bench.Scale;

/// <summary>Measures the write amplification of uploaded files.</summary>
internal sealed class FileUploads : IScaleScenario
{
    private const int FileBytes = 1 << 20, RowsPerFile = 5000;

    public string Name => "files";

    public void Run(ScaleMeter meter, ScaleConnection sql, long size)
    {
        var target = meter.Target;
        var files = Math.Max(1, size / RowsPerFile);
        var before = ProcessTree.WrittenBytes(target.ProcessId);
        meter.Measure($"upload, {files:n0} files of 1 MiB", files, UploadAll,
            () => $"written {(double)(ProcessTree.WrittenBytes(target.ProcessId) - before) / files / FileBytes:0.0} times");

        void UploadAll()
        {
            var (random, content) = (new Random(1), new byte[FileBytes]);
            for (var id = 0; id < files; id++)
            {
                random.NextBytes(content);
                target.Upload(id, content);
            }

            target.Maintain();
        }
    }
}
