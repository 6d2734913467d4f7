using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Installing;

/// <summary>The files for Kubernetes and Compose. The usual run gives the scripts prepared answers, the long run a real API server and real nodes.</summary>
[StartsProcesses]
public sealed class PodSpecs : IDisposable
{
    private const string Asks = "ok_to_stop ", Leaves = "remove_node ";

    private static readonly string Network = Loopback.TakePrefix();

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("200", 3, "n0 n1 n2 n11")]
    [InlineData("200", 1, "n0 n1 n11")]
    [InlineData("000", 3, "n1 n2")]
    public async Task Every_pod_and_every_claim_should_be_a_seed_and_without_the_list_none_should_found(string status, int replicas, string seeds) =>
        Assert.Equal(seeds + "\n", await RunAsync(0, status, replicas, "start.sh sh -c 'echo $HDB_SEEDS' 2>/dev/null"));

    [Theory]
    [InlineData(2, "200", 3, Asks + Asks + Asks)]
    [InlineData(3, "200", 3, Leaves + Leaves + Leaves)]
    [InlineData(3, "000", 3, Asks + Asks + Asks)]
    [InlineData(0, "200", 1, Asks)]
    [InlineData(2, "200", 0, "")]
    [InlineData(2, "404", 3, "")]
    public async Task A_pod_should_leave_only_beyond_the_replicas_and_else_wait_until_it_can_be_spared(int pod, string status, int replicas, string calls) =>
        Assert.Equal(calls, await RunAsync(pod, status, replicas, "stop.sh; cat calls"));

    [Theory]
    [InlineData("200", 3, "n11 is beyond replicas\nremove_node hostname=n3\n")]
    [InlineData("200", 0, "")]
    [InlineData("000", 3, "")]
    public async Task A_member_beyond_the_replicas_should_be_named_while_it_has_a_claim_and_removed_without_one(string status, int replicas, string said) =>
        Assert.Equal(said, await RunAsync(0, status, replicas, "sweep.sh $$ | cut -d , -f 1 | sort", """
            echo 'mkdir slept 2>/dev/null' > sleep
            cat > harper <<'END'
            if [ $1 = cluster_status ]; then printf '"name": "%s",\n' n1 n2 n3 n11 other-n4; else echo "$@"; fi
            END
            """));

    /// <summary>Without a trap the script would die of the signal here, and ignore it as process 1.</summary>
    [Fact]
    public async Task A_pod_that_waits_for_the_API_server_should_trap_SIGTERM() =>
        Assert.Equal("trapped\n143\n", await RunAsync(0, "403", 3, "start.sh true 2>/dev/null || echo $?", """
            cat > sleep <<'END'
            mask=$(sed -n 's/^SigCgt:\s*//p' /proc/$PPID/status)
            [ $((0x$mask >> 14 & 1)) = 0 ] || echo trapped
            kill $PPID
            END
            """, isMember: false));

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [InlineData(true, false)]
    public async Task The_probe_should_reach_a_node_with_or_without_TLS_and_its_socket(bool hasTls, bool hasSocket)
    {
        var address = $"{Loopback.TakePrefix()}.1";
        await using var node = new LocalNode(
            address,
            ("OPERATIONSAPI_NETWORK_PORT", hasTls ? "null" : $"{address}:9925"),
            ("OPERATIONSAPI_NETWORK_SECUREPORT", hasTls ? $"{address}:9925" : "null"),
            ("OPERATIONSAPI_NETWORK_DOMAINSOCKET", hasSocket ? "" : "null"));
        node.GiveKey();
        node.Start();
        await Wait.UntilAsync(async () => await ProbeAsync("/ready") == "0\n", "the node is ready", seen: () => node.Output);
        Assert.Equal(("0\n", "0\n", "1\n"), (await ProbeAsync("/"), await ProbeAsync("/health"), await ProbeAsync("/absent")));
        await node.StopAsync();
        Assert.Equal("1\n", await ProbeAsync("/"));

        // Here localhost stands for the address of the node.
        Task<string> ProbeAsync(string path) => Shell.RunAsync(_folder.Path, $"""
            echo 'connect-to = localhost:9925:{address}:9925' > .curlrc
            CURL_HOME=$PWD ROOTPATH='{node.Root}' sh '{Repository.Root}/deploy/kubernetes/probe.sh' {path} && echo 0 || echo $?
            """);
    }

    [LongRunFact]
    public async Task Pods_should_stay_one_cluster_through_lost_volumes_a_rollout_and_scaling()
    {
        TestNode.GiveKey(_folder.Path);
        var script = $"bash '{Repository.Root}/Harper.Tests/Installing/pods.sh' '{typeof(Harper.Host.HostStartException).Assembly.Location}' {Network}";
        Assert.EndsWith("all held\n", await Shell.RunAsync(_folder.Path, script, minutes: 20));
    }

    [LongRunFact]
    public async Task Compose_should_take_the_file_with_an_image_for_each_build_also_without_a_password_and_on_another_subnet() =>
        Assert.Equal("harper-one harper-three harper-two\n172.28.0.0/24\n10.213.7.0/24\n", await Shell.RunAsync(_folder.Path, $$"""
            config() { DOCKER_CONFIG=$PWD DOCKER_HOST=unix://$PWD/none docker-compose -p harper -f '{{Repository.Root}}/docker-compose.yml' config "$@"; }
            HARPER_ADMIN_PASSWORD=secret config --images | sort | xargs
            HARPER_ADMIN_PASSWORD= config | sed -n 's/.*subnet: //p'
            HARPER_NETWORK=10.213.7 config | sed -n 's/.*subnet: //p'
            """));

    /// <summary>The node refuses twice, and then agrees.</summary>
    private Task<string> RunAsync(int pod, string status, int replicas, string command, string prepare = "", bool isMember = true) =>
        Shell.RunAsync(_folder.Path, $$"""
        cat > curl <<'END'
        cat >/dev/null
        case $* in
          */scale) echo '{"spec": { {{(replicas == 0 ? "" : $"\"replicas\": {replicas}")}} }, "status": {"replicas": 9} }' ;;
          *) echo '[{"name": "data-harper-11"}, {"name": "data-harper-1"}, {"name": "data-harper-other-7"}]' ;;
        esac
        printf {{status}}
        END
        cat > harper <<'END'
        case $1 in node_state | cluster_status) echo '{"state": "serving"}'; exit ;; esac
        printf '%s ' $1 >> calls
        [ $(wc -w < calls) = 3 ]
        END
        {{prepare}}
        touch sleep calls token namespace {{(isMember ? ".harper-node-id" : "")}}
        chmod +x curl harper sleep
        export PATH=$PWD:$PATH ROOTPATH=$PWD SERVICE_ACCOUNT=$PWD KUBERNETES_SERVICE_HOST={{Network}}.1 KUBERNETES_SERVICE_PORT=6443
        POD=harper-{{pod}} NODE_HOSTNAME=n{{pod}} NODE_NAMES=n%d sh '{{Repository.Root}}'/deploy/kubernetes/{{command}}
        """);
}
