using System.Text.Json;
using Harper.Core.Operations;
using Harper.Host.Configuration;
using Xunit;

namespace Harper.Tests.Host;

/// <summary>Proves R-SYS-03, R-SYS-06 and D29: the configuration file as operations change it.</summary>
public sealed class ConfigurationStoreSpecs : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("harper-config-").FullName;
    private readonly Dictionary<string, string> _environment = [];

    public ConfigurationStoreSpecs() => File.WriteAllText(FilePath, "replication:\n  port: 9933\nmine:\n  own: kept\n");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void A_known_key_should_be_written_and_the_old_file_backed_up()
    {
        var change = Set("""{"logging_level": "debug", "HTTP_port": "9999"}""");
        Assert.Empty(change.Warnings);
        Assert.Contains("port: 9933", File.ReadAllText(change.BackupFile!), StringComparison.Ordinal);
        var config = Loader().Load().Config!;
        Assert.Equal("debug", config.Logging.Level);
        Assert.Equal(9999, config.Http.Port!.Port);
        Assert.Contains("own: kept", File.ReadAllText(FilePath), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"http": {"cors": true, "corsAccesList": ["x"]}}""", "did you mean 'http_corsAccessList'")]
    [InlineData("""{"http_corsAccessList": ""}""", "is empty")]
    public void A_value_that_does_not_do_what_it_seems_to_should_get_a_warning(string json, string words) =>
        Assert.Contains(words, Assert.Single(Set(json).Warnings), StringComparison.Ordinal);

    [Fact]
    public void The_old_file_should_be_kept_in_the_configured_folder_for_backups()
    {
        var folder = _environment["STORAGE_BACKUPPATH"] = Path.Combine(_root, "elsewhere");
        var kept = Set("""{"logging_level": "debug"}""").BackupFile;
        Assert.Equal(kept, Assert.Single(Directory.GetFiles(folder)));
    }

    [Fact]
    public void Rotation_that_is_switched_off_should_have_no_size_no_interval_and_no_retention()
    {
        Set("""{"logging_rotation_enabled": false, "logging_rotation_interval": "1h", "logging_rotation_maxSize": "1M"}""");
        Assert.True(Loader().Load().Config!.Logging is { RotationBytes: long.MaxValue, RotationInterval: null, RotationRetention: null });
    }

    [Fact]
    public void A_value_that_would_stop_the_next_start_should_be_refused_and_nothing_written()
    {
        var before = File.ReadAllText(FilePath);
        var error = Assert.Throws<OperationError>(() => Set("""{"http_port": "zzz", "logging_level": "loud"}"""));
        Assert.Equal(400, error.Status);
        Assert.Contains("http.port is", error.Message, StringComparison.Ordinal);
        Assert.Contains("logging.level is", error.Message, StringComparison.Ordinal);
        Assert.Equal(before, File.ReadAllText(FilePath));
        Assert.False(Directory.Exists(Path.Combine(_root, "backup")));
    }

    [Fact]
    public void A_bad_value_should_be_refused_also_where_the_environment_hides_it()
    {
        _environment["HTTP_PORT"] = "9930";
        Assert.Throws<OperationError>(() => Set("""{"http_port": "zzz"}"""));
        Assert.Contains("environment HTTP_PORT", Assert.Single(Set("""{"http_port": 9931}""").Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_key_should_be_kept_with_a_warning_that_names_the_nearest()
    {
        var warning = Assert.Single(Set("""{"loging_level": "debug"}""").Warnings);
        Assert.Contains("logging_level", warning, StringComparison.Ordinal);
        Assert.Contains("loging", File.ReadAllText(FilePath), StringComparison.Ordinal);
    }

    /// <summary>The original's command line sends all its arguments along.</summary>
    [Fact]
    public void What_is_no_configuration_should_not_be_written_and_no_secret_ever()
    {
        Assert.Empty(Set("""{"logging_level": "info", "target": "http://one:9925", "username": "admin", "password": "s3cret", "rejectUnauthorized": false}""").Warnings);
        Assert.Throws<OperationError>(() => Set("""{"target": "http://one:9925", "username": "admin", "password": "s3cret"}"""));
        foreach (var secret in (string[])
                 [
                     """{"logging_level": "warn", "mine_password": "s3cret"}""", """{"mine": {"deep": [{"apiToken": "s3cret"}]}}""", """{"mine_database": "postgres://me:s3cret@host/db"}""",
                     """{"tls_privateKey": "-----BEGIN PRIVATE KEY-----s3cret"}""", """{"replication_routes": [{"hostname": "a", "authorization": {"username": "b", "password": "s3cret"}}]}""",
                 ])
            Assert.Contains("which is not written into the configuration file", Assert.Throws<OperationError>(() => Set(secret)).Message, StringComparison.Ordinal);
        var text = File.ReadAllText(FilePath);
        Assert.DoesNotContain("s3cret", text, StringComparison.Ordinal);
        Assert.DoesNotContain("admin", text, StringComparison.Ordinal);
        Assert.DoesNotContain("target", text, StringComparison.Ordinal);
        Assert.Contains("level: info", text, StringComparison.Ordinal);
    }

    [Fact]
    public void Secrets_of_the_environment_should_not_be_written_by_a_first_start()
    {
        File.Delete(FilePath);
        _environment["HARPER_CONFIG"] = """{"mine": {"password": "s3cret", "own": 1}}""";
        _environment["HARPER_SET_CONFIG"] = """{"mine": {"token": "s3cret"}}""";
        _environment["OPERATIONSAPI_TLS_PRIVATEKEY"] = "-----BEGIN PRIVATE KEY-----s3cret";
        Loader().Synchronize(Loader().Load(null, ConfigNode.Map.Empty).Config ?? Loader().Load().Config!);
        Assert.DoesNotContain("s3cret", File.ReadAllText(FilePath), StringComparison.Ordinal);
        Assert.Contains("own: 1", File.ReadAllText(FilePath), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"logging.level": "debug"}""")]
    [InlineData("""{"logging": {"level": "debug"}}""")]
    [InlineData("""{"LOG_LEVEL": "debug"}""")]
    public void A_key_should_be_found_by_every_name_it_has_and_its_section_kept(string json)
    {
        File.WriteAllText(FilePath, "logging:\n  file: false   # not here\n  level: warn\n");
        Assert.Empty(Set(json).Warnings);
        Assert.Equal("logging:\n  file: false   # not here\n  level: debug\n", File.ReadAllText(FilePath));
    }

    [Fact]
    public void Routes_should_be_kept_as_given()
    {
        var store = Store();
        store.SetRoutes([JsonSerializer.SerializeToElement("ws://server-two:9933"), JsonSerializer.SerializeToElement(new { hostname = "three", port = 9940 })]);
        Assert.Equal(["\"ws://server-two:9933\"", "{\"hostname\":\"three\",\"port\":9940}"], store.Routes.Select(route => route.GetRawText()));
    }

    [Fact]
    public void The_whole_configuration_should_be_told_typed_with_unknown_keys()
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer)) Store().Write(writer);
        var told = JsonElement.Parse(buffer.ToArray());
        Assert.Equal(9933, told.GetProperty("replication").GetProperty("port").GetInt32());
        Assert.False(told.GetProperty("authentication").GetProperty("authorizeLocal").GetBoolean());
        Assert.Equal("kept", told.GetProperty("mine").GetProperty("own").GetString());
        Assert.Equal(_root, told.GetProperty("rootPath").GetString());
    }

    private string FilePath => Path.Combine(_root, "harperdb-config.yaml");

    private HarperConfigLoader Loader()
    {
        _environment["ROOTPATH"] = _root;
        return new HarperConfigLoader(_environment, []);
    }

    private ConfigurationStore Store() => new(Loader(), Loader().Load().Config!, TimeProvider.System);

    private Harper.Actors.Configuration.ConfigurationChange Set(string json) =>
        Store().Set(JsonElement.Parse(json).EnumerateObject().Select(property => KeyValuePair.Create(property.Name, property.Value)));
}
