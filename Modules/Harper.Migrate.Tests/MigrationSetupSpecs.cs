using Harper.Migrate;
using Harper.Tests.Support;
using Xunit;
using static Harper.Tests.PostgresMigration.ChildProcess;
using static Harper.Tests.PostgresMigration.MigratedDatabase;

namespace Harper.Tests.PostgresMigration;

/// <summary>Migrations between servers that are set up differently from the usual ones.</summary>
[StartsProcesses]
public sealed class MigrationSetupSpecs
{
    [LongRunFact]
    public async Task The_newest_PostgreSQL_should_be_a_source_and_a_subscriber()
    {
        // The server runs as its own user, who may be unable to read the cache folder.
        using var folder = new TemporaryFolder();
        await RunAsync(new ChildProcess("micromamba", "create", "-y", "-q", "-p", folder.Below("postgres"), "-c", "conda-forge", "postgresql>=18"));
        await using var servers = new MigrationServers { Programs = folder.Below("postgres/bin") };
        await servers.InitializeAsync();
        var rows = new MigratedRowSpecs(servers);
        await rows.Every_type_should_move_and_return_unchanged();
        await rows.Large_values_should_survive_updates_that_do_not_send_them();
        await rows.Triggers_cascades_and_truncation_should_take_effect_once();
        await rows.Random_changes_should_give_the_same_rows_under_every_replica_identity();
        await new MigrationCheckSpecs(servers).The_check_should_list_every_problem_and_change_nothing();
        await new MigrationFailureSpecs(servers).A_second_command_should_take_over_and_survive_crashes_of_both_servers();
    }

    [LongRunFact]
    public async Task Both_directions_should_work_over_TLS_with_verified_certificates()
    {
        using var folder = new TemporaryFolder();
        await using var servers = new MigrationServers();
        var node = servers.NodeAddresses.Single();
        var (ofSource, ofTarget) = (await CertificateAsync(servers.SourceAddress), await CertificateAsync(node));
        servers.NodeSettings = [("POSTGRES_SECUREPORT", "5433"), ("TLS_CERTIFICATE", ofTarget), ("TLS_PRIVATEKEY", ofTarget + ".key")];
        await servers.InitializeAsync();
        await RunAsync(new ChildProcess("chown", "--reference", servers.Postgres.Host, ofSource + ".key"));
        await File.WriteAllLinesAsync(folder.Below("hba"), ["hostssl all all all scram-sha-256"], TestContext.Current.CancellationToken);
        string[] settings = ["ssl = on", $"ssl_cert_file = '{ofSource}'", $"ssl_key_file = '{ofSource}.key'", $"hba_file = '{folder.Below("hba")}'"];
        await servers.Postgres.AskAsync(settings.Select(setting => "ALTER SYSTEM SET " + setting));
        await servers.Postgres.CrashAsync();

        await using var database = await servers.CreateAsync("CREATE TABLE item (id serial PRIMARY KEY); INSERT INTO item DEFAULT VALUES");
        var to = database.UrlOf(node + ":5433");
        var migration = database.Migration with { From = Verified(database.From, ofSource), To = Verified(to, ofTarget) };
        await AssertFailsAsync("certificate", (migration with { From = Verified(database.From, ofTarget) }).CheckAsync(default));
        await AssertFailsAsync("certificate", (migration with { To = Verified(to, ofSource) }).CheckAsync(default));

        var running = migration.RunAsync(TestContext.Current.CancellationToken);
        await await Task.WhenAny(running, database.UntilPrintedAsync(Following));
        await database.SourceAsync("INSERT INTO item DEFAULT VALUES");
        await migration.CutOverAsync(compares: true, migration.To, default);
        await running.WaitAsync(Wait.Deadline);
        await database.TargetAsync("INSERT INTO item DEFAULT VALUES");
        await migration.FallBackAsync(default);
        Assert.Equal("1\n2\n3", await database.SourceAsync("SELECT id FROM item"));

        static ServerUrl Verified(string url, string authority) => new($"{url}?sslmode=verify-full&sslrootcert={authority}", "the spec");

        async Task<string> CertificateAsync(string address)
        {
            var path = folder.Below(address);
            await RunAsync(new ChildProcess(
                "openssl", "req", "-x509", "-nodes", "-subj", $"/CN={address}", "-addext", $"subjectAltName=IP:{address}",
                "-out", path, "-keyout", path + ".key"));
            return path;
        }
    }
}
