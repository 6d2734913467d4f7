using Harper.Actors.Analytics;
using Harper.Actors.Backups;
using Harper.Core.Backups;
using Harper.Core.Configuration;
using Harper.Core.Storage;
using Harper.Core.Time;
using Harper.Storage.Rocks;

namespace Harper.Host.Configuration;

/// <summary>Reads and checks the keys of analytics, telemetry and scheduled backups where their kinds alone do not say enough.</summary>
internal static class MonitoringKeys
{
    /// <summary>Null: analytics are switched off.</summary>
    public static AnalyticsSettings? AnalyticsOf(HarperConfig config) => PeriodOf(config.Get<ConfigNode>(ConfigCatalogue.AnalyticsPeriod)) is { Ticks: > 0 } period
        ? new AnalyticsSettings(period, config.Get<TimeSpan>(ConfigCatalogue.AnalyticsRetention), AnalyticsBytesOf(config))
        : null;

    /// <summary>Null: there is no schedule.</summary>
    public static BackupSettings? BackupsOf(HarperConfig config) => config.Get<string>(ConfigCatalogue.BackupSchedule) is { Length: > 0 } schedule
        ? new BackupSettings(ScheduleOf(schedule), Path.Combine(config.Storage.BackupPath, "scheduled"), (int)config.Get<long>(ConfigCatalogue.BackupKeep))
        : null;

    public static void Check(ConfigValues values, List<string> errors, List<string> warnings)
    {
        BucketKeys.Check(values, errors);

        // A warning and no error, because nodes that started with any value here must go on starting.
        if (PeriodOf(values.Get<ConfigNode>(ConfigCatalogue.AnalyticsPeriod)) is null)
            warnings.Add($"{ConfigCatalogue.AnalyticsPeriod.Path} is no time between a second and a day, so no analytics are kept; write 60, or -1 for none");
        if (values.Get<string>(ConfigCatalogue.TelemetryEndpoint) is { Length: > 0 } endpoint
            && !(Uri.TryCreate(endpoint, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" }))
            errors.Add($"{ConfigCatalogue.TelemetryEndpoint.Path} ({values.SourceOf(ConfigCatalogue.TelemetryEndpoint)}) must be a URL such as "
                + "http://collector:4318; credentials belong into OTEL_EXPORTER_OTLP_HEADERS");
        if (values.Get<string>(ConfigCatalogue.BackupSchedule) is { Length: > 0 } schedule) CheckSchedule(schedule, values, errors, warnings);
    }

    private static void CheckSchedule(string text, ConfigValues values, List<string> errors, List<string> warnings)
    {
        var key = ConfigCatalogue.BackupSchedule;
        try
        {
            if (ScheduleOf(text).LongestPause(DateTime.UtcNow) > values.Get<TimeSpan>(ConfigCatalogue.AuditRetention))
                warnings.Add($"{key.Path} pauses for longer than {ConfigCatalogue.AuditRetention.Path}, so the times between two backups cannot be restored");
        }
        catch (FormatException wrong)
        {
            errors.Add($"{key.Path} is '{text}' ({values.SourceOf(key)}); allowed is a cron expression such as '30 2 * * *' or '@daily'. {wrong.Message}");
        }
    }

    private static long AnalyticsBytesOf(HarperConfig config) => config.Values!.Fitted(
        ConfigCatalogue.AnalyticsMaxSize, RocksStoreFactory.Measure(config.RootPath) is { Total: > 0 } disk ? DiskPlan.AnalyticsBytes(disk) : long.MaxValue);

    private static BackupSchedule ScheduleOf(string text) => new(new CronSchedule(text).Next);

    /// <summary>Zero: switched off. Null: not understood.</summary>
    private static TimeSpan? PeriodOf(ConfigNode? written) => written switch
    {
        null or { IsNullScalar: true } or ConfigNode.Scalar { Text: "-1" or "0" or "false" } => TimeSpan.Zero,
        ConfigNode.Scalar scalar when DurationText.Parse(scalar.Text, TimeSpan.FromSeconds(1), monthIsCapital: true) is { TotalSeconds: >= 1, TotalDays: <= 1 } period => period,
        _ => null,
    };
}
