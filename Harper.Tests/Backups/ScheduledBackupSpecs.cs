using System.Formats.Tar;
using Harper.Actors.Backups;
using Harper.Core.Backups;
using Harper.Core.Operations;
using Harper.Host.CommandLine;
using Harper.Host.Configuration;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Backups;

/// <summary>Backups that a node takes by itself, and the way back to a time between two of them.</summary>
public sealed class ScheduledBackupSpecs
{
    private static readonly DateTime Noon = new(2026, 3, 1, 12, 0, 0, DateTimeKind.Utc);

    [Fact]
    public void A_backup_should_be_made_up_for_and_tried_again_soon()
    {
        var daily = new BackupSchedule(after => after.Date.AddDays(1));

        Assert.Equal(Noon.AddHours(12), daily.Due(Noon.AddHours(-1), null, Noon));
        Assert.Equal(Noon.AddMinutes(15), daily.Due(Noon.AddDays(-3), failed: Noon, Noon));
        foreach (var newest in (DateTime?[])[null, Noon.AddDays(-3), Noon.AddYears(1)]) Assert.True(daily.Due(newest, null, Noon) <= Noon);
    }

    [Theory]
    [InlineData("STORAGE_BACKUPSCHEDULE", "nightly", "cron expression")]
    [InlineData("STORAGE_BACKUPSCHEDULE", "0 0 30 2 *", "never comes")]
    [InlineData("STORAGE_BACKUPSCHEDULE", "@weekly", "longer than logging.auditRetention")]
    [InlineData("TELEMETRY_ENDPOINT", "127.15.3.9:4318", "must be a URL")]
    public void A_setting_that_cannot_work_should_be_named_at_start(string key, string value, string expected)
    {
        using var folder = new TemporaryFolder();
        var report = new HarperConfigLoader(new Dictionary<string, string> { ["ROOTPATH"] = folder.Below("hdb"), [key] = value }, []).Load();

        Assert.Contains(expected, report.Config is null ? report.ErrorMessage : string.Concat(report.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_time_should_have_a_zone_and_be_past()
    {
        foreach (var text in (string[])["2026-03-01T12:00:00Z", "2026-03-01 13:00 +01:00", "1772366400000"]) Assert.Equal(Noon, PastTime.Parse(text, Noon));
        foreach (var text in (string[])["2026-03-01T11:00:00", "1772366400", "yesterday", "2026-03-01T12:00:01Z"])
            Assert.Throws<OperationError>(() => PastTime.Parse(text, Noon));
    }

    [Fact]
    [RaisesAlarm("The scheduled backup into ... failed")]
    public async Task A_failed_backup_should_be_an_alarm_until_one_is_good_and_only_own_old_ones_should_go()
    {
        using var place = new TemporaryFolder();
        var folder = Path.Combine(Directory.CreateDirectory(place.Below("backup")).FullName, "scheduled");
        Touch(folder);
        await using var node = await SecuredNode.StartAsync(
            "127.15.3.1", ("STORAGE_BACKUPSCHEDULE", "* * * * * *"), ("STORAGE_BACKUPKEEP", "2"), ("STORAGE_BACKUPPATH", place.Below("backup")));
        async Task<string> AlarmsAsync() => (await node.DoAsync("""{"operation":"cluster_status"}"""))["alarms"]?.ToJsonString() ?? "";
        await Wait.UntilAsync(async () => (await AlarmsAsync()).Contains("scheduled backup", StringComparison.Ordinal), "the failure is an alarm");

        File.Delete(folder);
        Directory.CreateDirectory(folder);
        string[] going = ["127.15.3.1-all-20200101T000000Z.tar", "127.15.3.1-all-20200102T000000Z.tar.part"], staying = ["other-all-20200101T000000Z.tar", "mine.tar"];
        foreach (var name in going.Concat(staying)) Touch(Path.Combine(folder, name));

        await Wait.UntilAsync(() => !going.Any(name => File.Exists(Path.Combine(folder, name))) && BackupFile.In(folder).Count == 3, "two new backups have replaced the old one");
        Assert.All(staying, name => Assert.True(File.Exists(Path.Combine(folder, name)), name));
        Assert.Equal("", await AlarmsAsync());
    }

    [Fact, StartsProcesses]
    public async Task A_dropped_table_should_come_back_as_of_a_time_after_the_last_backup_and_a_damaged_backup_be_told()
    {
        using var place = new TemporaryFolder();
        var (root, folder) = (place.Below("hdb"), place.Below("hdb/backup"));
        string tooEarly, right;
        await using (var node = await SecuredNode.StartAsync("127.15.3.2", ("ROOTPATH", root), ("STORAGE_BACKUPSCHEDULE", "@yearly")))
        {
            await node.DoAsync("""{"operation":"create_table","table":"dog","primary_key":"name"}""");
            await InsertAsync(node, "saved");
            await Wait.UntilAsync(() => Directory.Exists(folder) && BackupFile.In(folder, SearchOption.AllDirectories).Count > 0, "the first backup is taken");
            (tooEarly, right) = (await InsertAsync(node, "first"), await InsertAsync(node, "second"));
            await InsertAsync(node, "mistake");
            await node.DoAsync($$"""{"operation":"delete_records_before","database":"data","table":"dog","date":"{{right}}"}""");
            await Wait.UntilAsync(
                async () => (await node.DoAsync("""{"operation":"sql","sql":"SELECT * FROM data.dog"}""")).AsArray().Count == 1, "the old records are deleted");
            await node.DoAsync("""{"operation":"drop_table","table":"dog"}""");
        }

        foreach (var until in (string[])[tooEarly, right])
        {
            var (code, output, error) = await HarperCommand.RunAsync(root, "restore", folder, "--until", until);
            Assert.True(code == 0, output + error);
            Assert.Contains("'dog' lost records by delete_records_before", output, StringComparison.Ordinal);
        }
        await using var restored = await SecuredNode.StartAsync("127.15.3.2", ("ROOTPATH", root));
        var rows = await restored.DoAsync("""{"operation":"search_by_value","table":"dog","attribute":"name","value":"*","get_attributes":["name"]}""");
        Assert.Equal(["first", "saved", "second"], rows.AsArray().Select(row => (string?)row!["name"]));

        var file = BackupFile.In(folder, SearchOption.AllDirectories)[0].Path;
        Assert.Contains("Database 'system' is whole", (await HarperCommand.RunAsync(root, "restore", file, "--check")).Output, StringComparison.Ordinal);
        Damage(file);
        Assert.Contains("damaged", (await HarperCommand.RunAsync(root, "restore", file, "--check")).Error, StringComparison.Ordinal);
    }

    /// <returns>A time after this write and before the next one.</returns>
    private static async Task<string> InsertAsync(SecuredNode node, string name)
    {
        await node.DoAsync($$"""{"operation":"insert","table":"dog","records":[{"name":"{{name}}"}]}""");
        var after = DateTime.UtcNow.AddMilliseconds(5);
        await Wait.UntilAsync(() => DateTime.UtcNow > after.AddMilliseconds(5), "the clock has moved on");
        return after.ToString("O");
    }

    private static void Touch(string file) => File.WriteAllText(file, "");

    private static void Damage(string file)
    {
        using var archive = File.Open(file, FileMode.Open);
        using var reader = new TarReader(archive, leaveOpen: true);
        var entry = reader.GetNextEntry()!;
        while (!entry.Name.EndsWith(".sst", StringComparison.Ordinal)) entry = reader.GetNextEntry()!;
        archive.Position = entry.DataOffset + 8;
        archive.Write("damage"u8);
    }
}
