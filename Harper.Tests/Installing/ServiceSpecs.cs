using System.Net.Sockets;
using System.Text;
using Harper.Actors.Membership;
using Harper.Host.Composition;
using Harper.Tests.Components;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Installing;

/// <summary>What systemd, dpkg and Kubernetes expect of a node. A socket of the spec stands for systemd's.</summary>
public sealed class ServiceSpecs : IDisposable
{
    private const string Fed = "WATCHDOG=1";

    private readonly TemporaryFolder _folder = new();
    private readonly Socket _manager = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);

    public ServiceSpecs() => _manager.Bind(new UnixDomainSocketEndPoint(_folder.Below("notify")));

    public void Dispose()
    {
        _manager.Dispose();
        _folder.Dispose();
    }

    [Fact, StartsProcesses]
    public async Task A_node_should_report_its_states_and_reload_only_a_good_configuration()
    {
        await using var node = new HostProcess("127.17.5.2", ("NOTIFY_SOCKET", _folder.Below("notify")), ("WATCHDOG_USEC", "4000000"));
        node.Start();
        Assert.Equal("READY=1", await NextAsync(ignored: Fed));
        await node.CallAsync(new { operation = "set_configuration", http_port = 9927 });
        Assert.Equal(Fed, await NextAsync());

        var steps = File.ReadLines(Path.Combine(Repository.Root, "deploy", "systemd", "harper.service")).Select(line => line.Split("ExecReload=/usr/bin/"));
        var reload = $"ROOTPATH='{node.Root}' ./{steps.Single(step => step.Length == 2)[1]}";
        Assert.EndsWith("refused\n", await Shell.RunAsync(Shell.Built, $"""
            file='{node.Root}/harperdb-config.yaml'
            sed -i 's/port: 9927/port: many/' "$file"
            {reload} || echo refused
            sed -i 's/port: many/port: 9927/' "$file"
            """));
        await Shell.RunAsync(Shell.Built, reload);
        Assert.Equal(["RELOADING=1", "READY=1"], [await NextAsync(ignored: Fed), await NextAsync(ignored: Fed)]);
        using (var moved = new TcpClient()) await moved.ConnectAsync(node.Address, 9927);

        node.Terminate();
        Assert.Equal("STOPPING=1", await NextAsync(ignored: Fed));
        Assert.Equal(0, await node.EndAsync());
    }

    [Fact]
    public async Task The_watchdog_should_not_be_fed_while_the_actors_do_not_answer()
    {
        var looks = 0;
        using var service = ServiceManager.Of(name => name == "NOTIFY_SOCKET" ? _folder.Below("notify") : "200000", TextWriter.Null)!;
        service.Serves(_ => Task.FromResult(Interlocked.Increment(ref looks) < 0));
        await Wait.UntilAsync(() => looks > 0, "the first look");
        while (_manager.Available > 0) await NextAsync();
        var before = looks;
        await Wait.UntilAsync(() => looks > before + 2, "more looks");
        Assert.Equal(0, _manager.Available);
    }

    [Fact]
    public void A_node_should_become_ready_when_it_has_stayed_level_and_then_stay_ready()
    {
        var time = new HandMovedTime();
        string? backlog = null;
        var readiness = new Readiness(() => backlog, time);
        foreach (var (seen, isReady) in new[] { (null, false), ("a copy", false), (null, false), (null, true), ("a copy", true) })
        {
            backlog = seen;
            Assert.Equal(isReady, readiness.Awaited() is null);
            time.Move(TimeSpan.FromSeconds(1));
        }
    }

    [Fact]
    public async Task An_empty_node_should_not_be_ready_until_a_peer_lets_it_in()
    {
        var prefix = Loopback.TakePrefix();
        var (member, newcomer) = (new NodeAt(prefix + ".1"), new NodeAt(prefix + ".2"));
        await using var first = await SecuredNode.StartAsync(member.Address);
        await using var second = await SecuredNode.StartAsync(newcomer.Address, ("REPLICATION_ROUTES", $"[\"ws://{member.Address}:9933\"]"));
        Task<string> AskAsync() => newcomer.AskAsync("/ready", user: null, port: 9925);

        await Wait.UntilAsync(async () => (await AskAsync()).Contains("lets it in", StringComparison.Ordinal), "the refusal is named", ask: AskAsync);
        await newcomer.JoinAsync(member);
        await Wait.UntilAsync(async () => (await AskAsync()).StartsWith("200", StringComparison.Ordinal), "it is ready", ask: AskAsync);
    }

    private const string Waiting = "Waiting for the clock to be synchronized, until two minutes after boot\n";
    private const string Unsynchronized = "The clock follows no time server, so writes may get wrong times\n";

    [Theory, StartsProcesses]
    [InlineData(5, "yes", Waiting + "waits\nwaits\n")]
    [InlineData(120, "yes", Waiting + Unsynchronized)]
    [InlineData(5, "no", Unsynchronized)]
    public async Task The_service_should_wait_for_a_right_clock_only_shortly_after_a_boot(int uptime, string hasTimeService, string said)
    {
        var unit = File.ReadAllText(Path.Combine(Repository.Root, "deploy", "systemd", "harper.service")).Replace("\\\n", " ", StringComparison.Ordinal);
        Assert.Equal(said, await Shell.RunAsync(_folder.Path, $"""
            echo 'echo >> asked; [ $(wc -l < asked) = 5 ] && is=yes || is=no' > timedatectl
            echo 'printf "NTP={hasTimeService}\nNTPSynchronized=$is\n"' >> timedatectl
            echo 'echo {uptime}' > cut; echo 'echo waits' > sleep
            chmod +x timedatectl cut sleep
            PATH=$PWD:$PATH {unit.Split("ExecStartPre=")[1].Split('\n')[0].Replace("$$", "$", StringComparison.Ordinal)}
            """));
    }

    /// <summary>The long run packs the program as a release does, compiled ahead and with its runtime.</summary>
    [Fact, StartsProcesses]
    public async Task The_Debian_package_should_hold_a_program_that_runs_and_a_private_file_for_the_password()
    {
        var output = await Shell.RunAsync(_folder.Path, $"""
            DPKG_DEB_COMPRESSOR_TYPE=none '{Repository.Root}/deploy/debian/build.sh' . {(LongRun.IsOn ? "" : $"'{Shell.Built}'")}
            dpkg-deb --extract *.deb root
            test -s root/lib/systemd/system/harper.service
            echo $(dpkg-deb --field *.deb Version) $(root/usr/bin/harper version) $(stat -c %a root/etc/default/harper)
            """, minutes: LongRun.Scale(10, 30));
        Assert.EndsWith($"{Harper.Host.Version.Text.Replace('-', '~')} {Harper.Host.Version.Text} 600\n", output);
    }

    private async Task<string> NextAsync(string? ignored = null)
    {
        using var deadline = new CancellationTokenSource(Wait.Deadline);
        var bytes = new byte[256];
        while (true)
            if (Encoding.UTF8.GetString(bytes, 0, await _manager.ReceiveAsync(bytes, deadline.Token)) is var state && state != ignored) return state;
    }
}
