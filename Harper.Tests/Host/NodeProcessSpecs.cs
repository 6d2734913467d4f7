using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>Proves R-CFG-47, R-CFG-53, R-USR-08 and what an operator sees of a process that starts, cannot start, and stops.</summary>
[StartsProcesses]
public sealed class NodeProcessSpecs
{
    [Fact]
    public async Task A_node_should_stop_on_SIGTERM_within_two_seconds_with_nothing_lost()
    {
        await using var node = await new HostProcess("127.0.40.11").StartAndWaitAsync();
        await UntilStartedAsync(node);
        await node.RunAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        Assert.Equal(200, (await node.RunAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 1, name = "Penny" } } })).Status);
        Assert.Equal(node.Id.ToString(CultureInfo.InvariantCulture), File.ReadAllText(Path.Combine(node.Root, "hdb.pid")));
        // The quickest of three: what else runs on the machine is not to be measured.
        var quickest = double.MaxValue;
        for (var attempt = 0; attempt < 3 && quickest > 2; attempt++)
        {
            if (attempt > 0) await UntilStartedAsync(await node.StartAndWaitAsync());
            var watch = Stopwatch.StartNew();
            node.Terminate();
            Assert.Equal(0, await node.EndAsync());
            quickest = Math.Min(quickest, watch.Elapsed.TotalSeconds);
            Assert.False(File.Exists(Path.Combine(node.Root, "hdb.pid")));
        }
        Assert.InRange(quickest, 0, 2);

        await node.StartAndWaitAsync();
        var (_, rows) = await node.RunAsync(new { operation = "search_by_id", table = "dog", ids = new[] { 1 }, get_attributes = new[] { "*" } });
        Assert.Equal("Penny", rows[0].GetProperty("name").GetString());
    }

    [Fact]
    public async Task A_node_should_not_load_the_libraries_of_features_that_it_does_not_use()
    {
        await using var node = await new HostProcess(Loopback.TakePrefix() + ".1").StartAndWaitAsync();
        await node.CallAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        await node.CallAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 1 } } });
        await node.CallAsync(new { operation = "cluster_status" });
        var loaded = File.ReadLines($"/proc/{node.Id}/maps").Select(Path.GetFileName).ToHashSet();
        Assert.Contains("Harper.Core.dll", loaded);
        Assert.Empty(loaded.Intersect(
            ["DotNext.Net.Cluster.dll", "Harper.Postgres.dll", "Microsoft.IdentityModel.Protocols.OpenIdConnect.dll", "ClearScript.V8.dll", "AWSSDK.S3.dll"]));
    }

    [Fact]
    public async Task A_node_should_hold_only_its_ports_and_keep_its_root_folder_to_itself_until_its_terminal_is_closed()
    {
        await using var node = await new HostProcess("127.0.40.12", ("HTTP_PORT", "null")).StartAndWaitAsync();
        await UntilStartedAsync(node);
        Assert.Equal(["127.0.40.12:9925", "127.0.40.12:9933"], ListeningOf(node.Id));

        await using var second = new HostProcess("127.0.40.18", ("ROOTPATH", node.Root));
        second.Start();
        Assert.Equal(75, await second.EndAsync());
        Assert.Contains($"another node runs on the root folder {node.Root} (process {node.Id})", second.Output, StringComparison.Ordinal);

        node.Signal("HUP");
        Assert.Equal(0, await node.EndAsync());
        Assert.False(File.Exists(Path.Combine(node.Root, "hdb.pid")));
        Assert.False(File.Exists(Path.Combine(node.Root, "operations-server")));
        Assert.Contains("Stopping", await File.ReadAllTextAsync(Path.Combine(node.Root, "log", "hdb.log")), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_port_in_use_should_be_one_clear_line_and_the_end()
    {
        using var other = new TcpListener(IPAddress.Parse("127.0.40.13"), 9925);
        other.Start();
        await using var node = new HostProcess("127.0.40.13");
        node.Start();
        Assert.Equal(71, await node.EndAsync());
        Assert.Contains("harper: cannot listen on 127.0.40.13:9925 (operationsApi.network.port): another process uses it already", node.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", node.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_root_folder_that_cannot_be_used_should_be_one_clear_line()
    {
        await using var node = new HostProcess("127.0.40.14", ("ROOTPATH", "/proc/no-such-folder/hdb"));
        node.Start();
        Assert.Equal(77, await node.EndAsync());
        Assert.Contains("root folder /proc/no-such-folder/hdb", node.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", node.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_broken_configuration_should_end_the_start_with_every_error()
    {
        await using var node = new HostProcess("127.0.40.15", ("HTTP_PORT", "zzz"), ("LOGGING_LEVEL", "loud"), ("REPLICATION_MTLS_CERTIFICATEVERIFICATION_FAILUREMODE", "open"));
        node.Start();
        Assert.Equal(78, await node.EndAsync());
        Assert.Contains("HarperDB config file validation error: ", node.Output, StringComparison.Ordinal);
        Assert.Contains("http.port is 'zzz'", node.Output, StringComparison.Ordinal);
        Assert.Contains("logging.level is 'loud'", node.Output, StringComparison.Ordinal);
        // A check that cannot be understood is not one that is off (R-VER-12).
        Assert.Contains("replication.mtls.certificateVerification.failureMode is 'open'; allowed is fail-closed or fail-open", node.Output, StringComparison.Ordinal);
        Assert.False(Directory.Exists(node.Root));
    }

    [Fact]
    public async Task A_first_start_without_an_administrator_should_say_what_to_set()
    {
        await using var node = new HostProcess("127.0.40.16", ("HDB_ADMIN_PASSWORD", ""));
        node.Start();
        Assert.Equal(64, await node.EndAsync());
        Assert.Contains("HDB_ADMIN_PASSWORD", node.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_flag_should_configure_a_node_and_an_unknown_one_stop_it()
    {
        await using var node = new HostProcess("127.0.40.19");
        node.Start("run", "--REPLICATION_PROT", "1");
        Assert.Equal(78, await node.EndAsync());
        Assert.Contains("did you mean --REPLICATION_PORT?", node.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_huge_request_should_be_answered_and_its_memory_given_back()
    {
        await using var node = await new HostProcess("127.0.40.20").StartAndWaitAsync();
        await node.RunAsync(new { operation = "create_table", table = "dog", primary_key = "id" });
        var before = ResidentOf(node.Id);
        var text = new string('x', 100 << 20);
        var (status, body) = await node.RunAsync(new { operation = "insert", table = "dog", records = new[] { new { id = 1, text } } });
        Assert.Equal(413, status);
        Assert.Contains("send the records in several requests", body.GetProperty("error").GetString(), StringComparison.Ordinal);
        await Wait.UntilAsync(() => ResidentOf(node.Id) < before + (100 << 20), "the memory of the request is given back");
    }

    [Fact]
    public async Task A_mistyped_command_should_name_the_one_that_was_meant()
    {
        await using var node = new HostProcess("127.0.40.21");
        node.Start("statsu");
        Assert.Equal(1, await node.EndAsync());
        Assert.Contains("harper: no node runs on ", node.Output, StringComparison.Ordinal);
        Assert.Contains("(If a command was meant: harper status.)", node.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_for_a_node_that_was_killed_should_say_that_nobody_listens()
    {
        await using var node = new HostProcess("127.0.40.21");
        Directory.CreateDirectory(node.Root);
        await File.WriteAllTextAsync(Path.Combine(node.Root, "operations-server"), "");
        node.Start("status");
        Assert.Equal(1, await node.EndAsync());
        Assert.Contains("operations-server cannot be reached: connection refused. Is the node running?", node.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_beside_a_broken_configuration_should_say_what_is_broken()
    {
        await using var node = new HostProcess("127.0.40.22", ("HTTP_PORT", "zzz"));
        node.Start("status");
        Assert.Equal(1, await node.EndAsync());
        Assert.Contains("http.port is 'zzz'", node.Output, StringComparison.Ordinal);
    }

    /// <summary>A node answers requests before the end of its start, at which it writes its PID file.</summary>
    private static Task UntilStartedAsync(HostProcess node) =>
        Wait.UntilAsync(() => new FileInfo(Path.Combine(node.Root, "hdb.pid")) is { Exists: true, Length: > 0 }, "the node has written its PID file");

    private static long ResidentOf(int process)
    {
        var line = File.ReadLines($"/proc/{process}/status").First(line => line.StartsWith("VmRSS:", StringComparison.Ordinal));
        return long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture) * 1024;
    }

    /// <summary>Addresses of the listening TCP sockets that belong to a process, from /proc.</summary>
    private static List<string> ListeningOf(int process)
    {
        var own = Directory.EnumerateFiles($"/proc/{process}/fd")
            .Select(link => new FileInfo(link).LinkTarget ?? "")
            .Where(target => target.StartsWith("socket:[", StringComparison.Ordinal))
            .Select(target => target[8..^1]).ToHashSet();
        return [.. from table in (string[])["/proc/net/tcp", "/proc/net/tcp6"]
                   where File.Exists(table)
                   from line in File.ReadLines(table).Skip(1)
                   let fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                   where fields[3] == "0A" && own.Contains(fields[9])
                   orderby fields[1]
                   select Address(fields[1])];
    }

    private static string Address(string hex)
    {
        var bytes = Convert.FromHexString(hex[..hex.IndexOf(':')]);
        for (var i = 0; i < bytes.Length; i += 4) Array.Reverse(bytes, i, 4);
        return $"{new IPAddress(bytes)}:{int.Parse(hex[(hex.IndexOf(':') + 1)..], NumberStyles.HexNumber)}";
    }
}
