namespace Harper.Bench.Scale;

internal interface IScaleScenario
{
    string Name { get; }

    /// <summary>Fills an empty server for a size in rows, and measures.</summary>
    void Run(ScaleMeter meter, ScaleConnection sql, long size);
}
