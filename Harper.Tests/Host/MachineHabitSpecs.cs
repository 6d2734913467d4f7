using System.Globalization;
using System.Net.Sockets;
using Harper.Host.CommandLine;
using Harper.Host.Configuration;
using Harper.Tests.Installing;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>Proves that the node meets disks, cron, the shell and the limit of open files as operators know them.</summary>
public sealed class MachineHabitSpecs : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>Root reads every folder, so a run as root gives up that power first.</summary>
    [Fact, StartsProcesses]
    public async Task Disks_of_their_own_should_hold_databases_components_and_backups()
    {
        var address = Loopback.TakePrefix() + ".2";
        var output = await Shell.RunAsync(_folder.Path, $$"""
            for disk in data backups components; do mkdir -p $disk/lost+found; chmod 0 $disk/lost+found; done
            trap 'kill $(jobs -p) 2>/dev/null || true; wait; chmod 700 */lost+found' EXIT
            [ $(id -u) != 0 ] || plain='setpriv --bounding-set=-dac_override,-dac_read_search'
            export ROOTPATH=$PWD/root STORAGE_PATH=$PWD/data STORAGE_BACKUPPATH=$PWD/backups COMPONENTSROOT=$PWD/components STORAGE_BACKUPSCHEDULE=@daily
            export NODE_HOSTNAME={{address}} REPLICATION_PORT=9933 OPERATIONSAPI_NETWORK_DOMAINSOCKET=null
            harper="$plain dotnet {{typeof(Harper.Host.HostStartException).Assembly.Location}}"
            $harper config check | tail -1
            HDB_ADMIN_USERNAME=admin HDB_ADMIN_PASSWORD=secret $harper run &
            until ls backups/scheduled/*.tar >/dev/null 2>&1 && [ -f root/hdb.pid ]; do kill -0 $!; sleep 0.1; done
            curl -s --noproxy '*' -u admin:secret http://{{address}}:9925/ -d '{"operation":"get_components"}'
            $harper restore --check backups
            """, minutes: 3);
        Assert.Contains("would start, once HDB_ADMIN_USERNAME", output, StringComparison.Ordinal);
        Assert.Contains("\"entries\":[]", output, StringComparison.Ordinal);
        Assert.Contains("Database 'system' is whole", output, StringComparison.Ordinal);
        Assert.DoesNotContain("lost+found", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0 2 1,15 * SUN", "2026-12-27")]
    [InlineData("0 2 26 * MON", "2026-12-26")]
    [InlineData("0 0 2 1 * SUN", "2026-12-27")]
    [InlineData("0 2 30 2 MON", "2027-02-01")]
    [InlineData("0 2 */2 * MON", "2027-01-11")]
    [InlineData("0 2 * * SUN#1", "2027-01-03")]
    public void A_schedule_with_both_day_fields_should_take_either_as_crontab_does(string schedule, string day)
    {
        var christmas = new DateTime(2026, 12, 25, 12, 0, 0, DateTimeKind.Utc);
        var due = MonitoringKeys.BackupsOf(LoaderWith(schedule).Load().Config!)!.Schedule.Due(christmas, null, christmas);
        Assert.Equal(day + " 02:00", due.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture));
    }

    [Fact]
    public void The_check_of_a_configuration_should_show_the_next_backups()
    {
        using var output = new StringWriter();
        ConfigCheck.Run(LoaderWith("30 2 * * *"), null, output);
        Assert.Matches(@"next backups +(\d{4}-\d\d-\d\d 02:30:00Z(, )?){3}", output.ToString());
    }

    [Theory]
    [InlineData("password=12345678", "\"12345678\"")]
    [InlineData("password=1e5", "\"1e5\"")]
    [InlineData("password=null", "\"null\"")]
    [InlineData("password=[1]", "\"[1]\"")]
    [InlineData("password=\"12\"", "\"12\"")]
    [InlineData("username=1001", "\"1001\"")]
    [InlineData("table=2024", "\"2024\"")]
    [InlineData("attribute=[1]", "[1]")]
    [InlineData("value=12", "12")]
    [InlineData("active=true", "true")]
    public void A_name_or_password_on_the_command_line_should_stay_a_text(string argument, string sent) =>
        Assert.Equal(sent, OperationCommand.Read("add_user", [argument]).Body[argument.Split('=')[0]].GetRawText());

    [Fact, StartsProcesses]
    public async Task A_node_should_say_when_it_can_open_no_connection_and_when_it_last_started()
    {
        // The runtime ends a process that cannot start a thread, which takes a file too. So this node has made all of its threads before the files run out.
        await using var node = await new HostProcess(
            Loopback.TakePrefix() + ".2", ("DOTNET_ThreadPool_ForceMaxWorkerThreads", "2"), ("DOTNET_ThreadPool_ThreadsToKeepAlive", "-1"),
            ("DOTNET_TieredCompilation", "0")).StartAndWaitAsync();
        // The node may end a connection before it has answered on it, while it starts again.
        Task<string> AskAsync(string rest) =>
            Shell.RunAsync(_folder.Path, $"curl -s --noproxy '*' -u 'admin:{SecuredNode.Password}' http://{node.Address}:9925/{rest} || true");
        async Task<double> StartedAsync()
        {
            var line = (await AskAsync("metrics")).Split('\n').FirstOrDefault(line => line.StartsWith("process_start_time_seconds", StringComparison.Ordinal));
            return line is null ? 0 : double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
        }

        var first = await StartedAsync();
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow.ToUnixTimeSeconds() > first, "a later start can be told from the first");
        await AskAsync(""" -d '{"operation":"restart"}'""");
        await Wait.UntilAsync(async () => await StartedAsync() > first, "the start time is that of the restart");

        var most = (await Shell.RunAsync(_folder.Path, $"prlimit --pid {node.Id} --nofile --output SOFT --noheadings")).Trim();
        await Shell.RunAsync(_folder.Path, $"prlimit --pid {node.Id} --nofile=3:");
        using (new TcpClient(node.Address, 9925))
            await Wait.UntilAsync(() => node.Output.Contains("takes no new connections", StringComparison.Ordinal), "the log names the limit");
        await Shell.RunAsync(_folder.Path, $"prlimit --pid {node.Id} --nofile={most}:");
        await Wait.UntilAsync(async () => await StartedAsync() > 0, "the node serves again");
    }

    private HarperConfigLoader LoaderWith(string schedule) =>
        new(new Dictionary<string, string> { ["ROOTPATH"] = _folder.Below("root"), ["STORAGE_BACKUPSCHEDULE"] = schedule }, []);
}
