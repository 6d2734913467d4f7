using Harper.Core.Configuration;
using Harper.Host.CommandLine;
using Harper.Host.Configuration;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>What operators type, key by key and form by form: understood as YAML and the original understand it, or refused with the cause, the line and the remedy.</summary>
public sealed class ConfigurationFormsSpecs : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, string> _environment = [];

    public ConfigurationFormsSpecs() => _environment["ROOTPATH"] = _folder.Path;

    public void Dispose() => _folder.Dispose();

    /// <summary>Texts with commas are lists, wherever a list may stand.</summary>
    [Theory]
    [InlineData("data, system")]
    [InlineData("'data,system'")]
    [InlineData("[data, system]")]
    [InlineData("\n  - data\n  - system")]
    public void Databases_should_be_a_list_however_it_is_written(string written) =>
        Assert.Equal(["data", "system"], Good($"replication:\n  databases: {written}\n").Replication.Databases!.Value.Select(database => database.Name));

    [Fact]
    public void Every_list_should_be_a_text_with_commas_in_the_environment_too()
    {
        _environment["REPLICATION_DATABASES"] = "data,system";
        _environment["REPLICATION_ROUTES"] = "127.0.0.2, ws://127.0.0.3:9944";
        _environment["HTTP_CORSACCESSLIST"] = "https://a.test,https://b.test";
        _environment["BULKLOAD_ALLOWEDNETWORKS"] = "10.1.0.0/16, 127.0.0.1";
        var config = Good("");
        Assert.Equal(2, config.Replication.Databases!.Value.Length);
        Assert.Equal(["127.0.0.2", "ws://127.0.0.3:9944"], config.Replication.Routes.Select(route => route.GetString()));
        Assert.Equal(["https://a.test", "https://b.test"], config.Http.Cors.Origins);
        Assert.Equal(2, config.LoadNetworks.Length);
    }

    [Theory]
    [InlineData("replication:\n  databases:\n    -data\n    -system\n", "a space is missing behind the '-'")]
    [InlineData("replication:\n  databases: '[data, system'\n", "'[' is not closed")]
    [InlineData("replication:\n  databases: ''\n", "allowed is '*' or a list")]
    [InlineData("replication:\n  databases: *\n", "line 2, column 14: a value that begins with '*' must stand in quotes")]
    [InlineData("replication:\n  hostname: x\n   port: 1\n", "line 3, column 4: 'port' is indented deeper than 'hostname'")]
    [InlineData("replication:\n    hostname: x\n  port: 1\n", "line 3, column 3: 'port' begins in a column of its own")]
    [InlineData("http:\n  port: 1\nnode:\n\thostname: x\n", "line 4, column 1: the line is indented with a tab")]
    [InlineData("rootPath:\u00A0 /srv\nnode:\n  hostname: x\n", "line 1, column 10: a space stands here that is none")]
    [InlineData("node:\n  hostname x\n  url: y\n", "line 2, column 3: a colon and a space are missing in 'hostname x'")]
    [InlineData("node:\n  hostname:x\n", "a space is missing behind the colon: 'hostname: x'")]
    [InlineData("node:\n  hostname: \"x\nhttp:\n  port: 1\n", "line 2, column 13: a quote begins here that does not end")]
    [InlineData("logging:\n  level: a: b\n", "line 2, column 11: the value holds a colon and a space: it must stand in quotes")]
    [InlineData("tls:\n  certificate: @file\n", "line 2, column 16: a value that begins with '@' must stand in quotes")]
    [InlineData("node:\n  hostname: a\n---\nnode:\n  url: ws://a:1\n", "line 3, column 1: a second document begins here")]
    [InlineData("node=x\n", "write 'key: value' for 'key=value'")]
    [InlineData("node:\n  hostname: http://x\n", "line 2); allowed is a host name or an IP address; leave out what stands before")]
    [InlineData("node:\n  hostname: \u201Cx\u201D\n", "line 2); allowed is a host name")]
    [InlineData("logging:\n  level: warning\n", "line 2); allowed is one of trace, debug, info, warn, error, fatal, notify; did you mean warn?")]
    [InlineData("storage:\n  path: $HOME/data\n", "variables are not replaced")]
    [InlineData("storage:\n  path: C:\\data\n", "a path of Windows")]
    [InlineData("logging:\n  auditRetention: 3 fortnights\n", "line 2); allowed is seconds, or a number with a unit")]
    public void What_cannot_be_meant_should_be_refused_with_line_and_remedy(string text, string expected)
    {
        var report = Load(text);
        Assert.Null(report.Config);
        Assert.Contains(expected, Assert.Single(report.Errors), StringComparison.Ordinal);
        // The same file as Windows saves it.
        Assert.Equal(report.Errors, Load(text.Replace("\n", "\r\n", StringComparison.Ordinal)).Errors);
    }

    /// <summary>What is valid YAML means what YAML says; the help for files without indentation begins only where a file makes no sense otherwise.</summary>
    [Fact]
    public void Keys_that_tune_version_5_should_be_accepted_without_a_warning()
    {
        const string file = """
            replication:
              receiveQueueHighWaterMark: 33554432
              receiveEventHighWaterMark: 100
              receiveYieldInterval: 100
              copyCheckpointRecords: 1000
              copyCheckpointMaxIntervalMs: 5000
              copyCursorFlushBytes: 67108864
              copyCursorFlushIntervalMs: 5000
              subscriptionResolveTimeout: 60000
              pauseStallTimeout: 1800000
              blobGapReconnectMs: 900000
              leadingDuplicateSkip: true
              replayTimeout: 60000
              failover: true
            storage:
              randomAccessFields: false
            deployment:
              payloadRetention:
                maxSize: 1048576
            """;
        Good(file);
        Assert.Empty(Load(file).Warnings);
    }

    [Fact]
    public void An_empty_section_should_not_swallow_the_next_one()
    {
        var config = Good("node:\n  hostname: a\nreplication:\n#  port: 9933\n#  routes:\ndatabases:\n  data:\n    path: /srv/data\nlogging:\n  level: debug\n");
        Assert.Equal("/srv/data", config.Storage.DatabasePaths["data"]);
        Assert.Equal("debug", config.Logging.Level);
        Assert.Empty(Load("replication:\nlogging:\n").Warnings);
        Assert.Equal(["data"], Good("replication:\nhostname: a\ndatabases:\n- data\nlogging:\n  level: info\n").Replication.Databases!.Value.Select(database => database.Name));
    }

    [Fact]
    public void Anchors_aliases_and_merged_keys_should_mean_what_YAML_says()
    {
        var config = Good("http: &ports\n  timeout: 5000\n  corsAccessList: &pages [https://a.test]\noperationsApi:\n  network:\n    <<: *ports\n    timeout: 7000\n    corsAccessList: *pages\n");
        Assert.Equal((5, 7, "https://a.test"), (config.Http.Timeout.TotalSeconds, config.OperationsApi.Timeout.TotalSeconds, Assert.Single(config.OperationsApi.Cors.Origins)));
    }

    [Theory]
    [InlineData("1M", 30 * 24)]
    [InlineData("3 days", 72)]
    [InlineData("2w", 14 * 24)]
    [InlineData("12h", 12)]
    [InlineData("90m", 1.5)]
    [InlineData("3600", 1)]
    [InlineData("1y", 365.25 * 24)]
    public void Durations_should_have_the_originals_units_in_every_key(string written, double hours)
    {
        var config = Good($"logging:\n  auditRetention: {written}\n  rotation:\n    interval: {written}\n    retention: {written}\nauthentication:\n  cookie:\n    expires: {written}\n");
        Assert.All([config.Logging.AuditRetention, config.Logging.RotationInterval!.Value, config.Logging.RotationRetention!.Value, config.Authentication.SessionLife], time => Assert.Equal(hours, time.TotalHours));
    }

    [Fact]
    public void Tokens_should_hold_as_long_as_in_the_original()
    {
        var config = Good("authentication:\n  operationTokenTimeout: 1M\n  refreshTokenTimeout: 1y\n").Authentication;
        Assert.Equal((1, 365.25), (config.OperationTokenLife.TotalMinutes, config.RefreshTokenLife.TotalDays));
    }

    [Fact]
    public void Sizes_and_milliseconds_should_be_told_as_they_were_understood()
    {
        var report = Load("logging:\n  auditRetention: 1M\n  rotation:\n    maxSize: 64 MB\nhttp:\n  timeout: 30s\nreplication:\n  databases: a, b\nstorage:\n  path: db\n");
        Assert.Equal(30, report.Config!.Http.Timeout.TotalSeconds);
        string?[] understood = [.. new[] { "logging.auditRetention", "logging.rotation.maxSize", "http.timeout", "replication.databases", "storage.path" }
            .Select(path => report.Entries.Single(entry => entry.Path == path).Understood)];
        Assert.Equal(["30 days", "64,000,000 bytes", "30 seconds", "2 entries: a | b", _folder.Below("db")], understood);
    }

    [Theory]
    [InlineData("replication:\n  hostname: a\nport: 9933\n", "port (harperdb-config.yaml, line 3)", "did you mean replication.port?")]
    [InlineData("level: debug\n", "level (harperdb-config.yaml, line 1)", "did you mean logging.level?")]
    [InlineData("operationsApi:\n  port: 9925\n", "operationsApi.port", "did you mean operationsApi.network.port?")]
    [InlineData("HDB_ROOT: /srv\n", "HDB_ROOT", "it is the old name of rootPath")]
    [InlineData("clustering:\n  hubServer:\n    cluster:\n      network:\n        routes: [a]\n", "clustering.hubServer.cluster.network.routes (harperdb-config.yaml, line 5)", "it is the old name of replication.routes")]
    [InlineData("Replication:\n  Hostname: a\n", "Replication.Hostname", "did you mean replication.hostname?")]
    public void A_key_in_the_wrong_place_should_be_named_with_its_line_and_the_right_one(string text, string key, string remedy)
    {
        var warning = Assert.Single(Load(text).Warnings);
        Assert.Contains($"unknown key {key}", warning, StringComparison.Ordinal);
        Assert.EndsWith(remedy, warning, StringComparison.Ordinal);
    }

    [Fact]
    public void Routes_that_lead_nowhere_should_be_named_before_the_start()
    {
        var warnings = Load("replication:\n  port: 9933\n  routes:\n    - ws//a:9933\n    - hostname: b\n      prot: 9940\n    - hostname: c\n      replicates: maybe\n").Warnings;
        Assert.Equal(3, warnings.Length);
        Assert.Contains(warnings, warning => warning.StartsWith("Route \"ws//a:9933\" is skipped", StringComparison.Ordinal));
        Assert.Contains(warnings, warning => warning == "prot in a route (line 6) is not known and has no effect; did you mean port?");
        Assert.Contains(warnings, warning => warning.Contains("replicates \"maybe\" is not true, false", StringComparison.Ordinal));
    }

    [Fact]
    public void Folders_of_databases_should_stand_in_one_variable()
    {
        _environment["DATABASES"] = """[{"data": {"path": "/fast/data"}}, {"a.b": {"path": "c"}}]""";
        var paths = Good("databases:\n  data:\n    path: /slow\n").Storage.DatabasePaths;
        Assert.Equal(("/fast/data", _folder.Below("c")), (paths["data"], paths["a.b"]));
        _environment["DATABASES_DATA_PATH"] = "/x";
        Assert.Contains("all databases stand in one: DATABASES=", Assert.Single(Load("").Warnings), StringComparison.Ordinal);
    }

    /// <summary>The file that the original comes with, and forms that only it has.</summary>
    [Fact]
    public void What_the_original_writes_should_be_understood()
    {
        var config = Good("threads: 4\nhttp:\n  port: null\n  securePort: 9926\n  corsAccessList:\n    - null\noperationsApi:\n  network:\n    domainSocket: hdb/operations-server\nstorage:\n  path: null\n");
        Assert.Equal((_folder.Below("operations-server"), _folder.Below("database"), 9926), (config.OperationsApi.DomainSocket, config.Storage.Path, config.Http.SecurePort!.Port));
    }

    /// <summary>A start adds what the original's command line asks for; everything that an author wrote stays.</summary>
    [Fact]
    public void A_start_should_leave_an_authors_file_as_it_is()
    {
        const string Written = "# mine\nreplication:\nhostname: a   # flat\nroutes:\n- b\n";
        var real = _folder.Below("real.yaml");
        File.WriteAllText(real, Written);
        File.CreateSymbolicLink(_folder.Below("harperdb-config.yaml"), real);
        var loader = new HarperConfigLoader(_environment, []);
        loader.Synchronize(loader.Load().Config!);
        Assert.NotNull(File.ResolveLinkTarget(_folder.Below("harperdb-config.yaml"), false));
        Assert.StartsWith("# mine\nreplication:\n  hostname: a   # flat\n  routes:\n    - b\nrootPath: ", File.ReadAllText(real), StringComparison.Ordinal);
        Assert.Equal("wss://a:9933", loader.Load().Config!.Replication.Url);
        var once = File.ReadAllText(real);
        loader.Synchronize(loader.Load().Config!);
        Assert.Equal(once, File.ReadAllText(real));
    }

    [Fact]
    public void A_tilde_should_be_the_home_folder_and_no_name()
    {
        _environment["HOME"] = _folder.Below("home");
        _environment["ROOTPATH"] = "~/hdb";
        Assert.Equal(_folder.Below("home/hdb"), Load("").Config!.RootPath);
        _environment["ROOTPATH"] = _folder.Path;
        Assert.Equal(_folder.Below("home/db"), Good("storage:\n  path: ~/db\n").Storage.Path);
        // Where an earlier release took it for a name, the data stays in reach.
        Directory.CreateDirectory(_folder.Below("~/db"));
        var report = Load("storage:\n  path: ~/db\n");
        Assert.Equal(_folder.Below("~/db"), report.Config!.Storage.Path);
        Assert.Contains("exists and is used: stop the node, move it", Assert.Single(report.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Without_a_home_folder_and_ROOTPATH_there_should_be_no_start()
    {
        _environment.Remove("ROOTPATH");
        Assert.Contains("set ROOTPATH=", Assert.Single(new HarperConfigLoader(_environment, []).Load().Errors), StringComparison.Ordinal);
    }

    /// <summary>A file in the home folder names the root folder, until a node has run beside it: then it is a folder that was moved.</summary>
    [Fact]
    public void The_files_own_root_folder_should_count()
    {
        _environment.Remove("ROOTPATH");
        _environment["HOME"] = _folder.Path;
        Directory.CreateDirectory(_folder.Below("hdb"));
        File.WriteAllText(_folder.Below("hdb/harperdb-config.yaml"), "rootPath: /srv/harper\n");
        Assert.Equal("/srv/harper", new HarperConfigLoader(_environment, []).Load().Config!.RootPath);
        File.WriteAllText(_folder.Below("hdb/.harper-node-id"), "x");
        var report = new HarperConfigLoader(_environment, []).Load();
        Assert.Equal(_folder.Below("hdb"), report.Config!.RootPath);
        Assert.Contains("line 1", Assert.Single(report.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void The_check_should_say_what_the_start_says()
    {
        using var taken = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Parse("127.0.41.7"), 9925);
        taken.Start();
        _environment["HARPER_SET_CONFIG"] = "{}";
        File.WriteAllText(_folder.Below("harperdb-config.yaml"), "node:\n  hostname: 127.0.41.7\nreplication:\n  routes: [two, 'server two']\nlogging:\n  auditRetention: 1M\n");
        var said = new StringWriter();
        Assert.Equal(1, ConfigCheck.Run(new HarperConfigLoader(_environment, []), null, said));
        foreach (var expected in (string[])
                 [
                     "listens on     operations 127.0.41.7:9925, REST 127.0.41.7:9926, secure replication 127.0.41.7:9933", "connects to    wss://two:9933", "1M = 30 days  (harperdb-config.yaml, line 6)",
                     "warning: Route \"server two\" is skipped", "error: cannot listen on 127.0.41.7:9925 (operationsApi.network.port): another process uses it already",
                 ])
            Assert.Contains(expected, said.ToString(), StringComparison.Ordinal);
        taken.Stop();
        Assert.Equal(0, ConfigCheck.Run(new HarperConfigLoader(_environment, []), null, said));
        Assert.EndsWith("would start, once HDB_ADMIN_USERNAME and HDB_ADMIN_PASSWORD are given for its first start.\n", said.ToString(), StringComparison.Ordinal);
        Assert.Equal(("x.yaml", 4), (ConfigCheck.Split(["--A", "1", "x.yaml", "--B=2", "--C"]).File, ConfigCheck.Split(["--A", "1", "x.yaml", "--B=2", "--C"]).Flags.Count));
    }

    [Theory]
    [InlineData("ftp://one", "allowed is the URL of the leader's operations API")]
    [InlineData("http://one:9925", "set REPLICATION_HOSTNAME")]
    public void A_leader_that_cannot_be_followed_should_stop_the_start(string url, string expected)
    {
        (_environment["HDB_LEADER_URL"], _environment["HDB_LEADER_USERNAME"], _environment["HDB_LEADER_PASSWORD"]) = (url, "a", "b");
        Assert.Contains(Load("").Errors, error => error.Contains(expected, StringComparison.Ordinal));
        Assert.Empty(Load("cloned: true\n").Errors);
        _environment.Remove("HDB_LEADER_URL");
        Assert.Contains("without HDB_LEADER_URL: this node is a clone of none", Assert.Single(Load("").Warnings), StringComparison.Ordinal);
    }

    /// <summary>Every key in every form: no form ends in an exception, and what is refused is refused with the key and its line.</summary>
    [Fact, Slow]
    [Sampled]
    public void Every_key_should_be_understood_or_refused_in_every_form()
    {
        string[] forms = ["text", "7", "'7'", "-1", "1.5", "true", "yes", "~", "", "[a, b]", "[]", "{a: 1}", "\n  - a", "a, b", "99999999999999999999", "\"\"", "2001-01-01", "0x10", "~/a", "*a", "'*'", "null", "3d", "ws://a:1"];
        foreach (var key in SampledAttribute.ShareOf(ConfigCatalogue.Keys.Where(key => !key.HasWildcard && key != ConfigCatalogue.RootPath)))
        {
            foreach (var form in forms)
            {
                var indent = 0;
                var text = string.Concat(key.Parts.Select(part => $"{new string(' ', 2 * indent++)}{part}:\n")).TrimEnd() + " " + form.Replace("\n", "\n" + new string(' ', 2 * indent), StringComparison.Ordinal) + "\n";
                var report = Load(text);
                Assert.True(report.Config is not null || report.Errors.All(error => error.Contains("line ", StringComparison.Ordinal) || error.Contains("listen", StringComparison.Ordinal)), $"{text}: {report.ErrorMessage}");
                if (form == "*a") continue;
                _environment[key.FlatName] = form;
                var given = Load("");
                _environment.Remove(key.FlatName);
                Assert.True(given.Config is null == report.Config is null || form.Contains('\n') || key.Kind is ConfigKind.Text or ConfigKind.Path, $"{key.Path}={form}: {report.ErrorMessage} | {given.ErrorMessage}");
            }
        }
    }

    private HarperConfig Good(string text)
    {
        var report = Load(text);
        Assert.Empty(report.Errors);
        return report.Config!;
    }

    private ConfigReport Load(string text)
    {
        // ext4 writes a file to the disk when it is overwritten, and one spec loads thousands.
        File.Delete(_folder.Below("harperdb-config.yaml"));
        File.WriteAllText(_folder.Below("harperdb-config.yaml"), text);
        return new HarperConfigLoader(_environment, []).Load();
    }
}
