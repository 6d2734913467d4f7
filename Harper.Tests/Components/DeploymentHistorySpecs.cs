using Harper.Host.Components.History;
using Harper.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Harper.Tests.Components;

/// <summary>The history of deployments stays within its bounds, and outlives what happens to its node and its files.</summary>
public sealed class DeploymentHistorySpecs : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Only_the_last_records_and_their_small_payloads_should_be_kept()
    {
        var history = Open();
        for (var count = 0; count < DeploymentHistory.MaxRecords - DeploymentHistory.MaxPayloads; count++) Begin(history);
        for (var count = 0; count < DeploymentHistory.MaxPayloads; count++) Begin(history).Loading([1]);
        Begin(history).Loading([1, 2]);

        Assert.False(history.All()[0].PayloadBlobPresent);
        Assert.Equal(DeploymentHistory.MaxRecords + DeploymentHistory.MaxPayloads - 1, Directory.GetFiles(_folder.Below("history")).Length);
    }

    [Fact]
    public void A_deployment_that_a_stop_cut_off_should_count_as_failed_beside_a_damaged_record()
    {
        Begin(Open());
        File.WriteAllText(Path.Combine(_folder.Below("history"), "damaged.json"), "{");

        Assert.Equal(DeploymentRecord.Failed, Open().All().Single().Status);
    }

    [Fact]
    public void A_folder_that_cannot_be_written_should_stop_no_deployment()
    {
        File.WriteAllText(_folder.Below("history"), "");
        var history = Open();
        Begin(history).Succeeded("1", []);

        Assert.Equal(DeploymentRecord.Success, history.All().Single().Status);
    }

    private static DeploymentTrail Begin(DeploymentHistory history) => history.Begin(new DeploymentRecord(Guid.NewGuid(), "site", "here"));

    private DeploymentHistory Open() => new(_folder.Below("history"), maxPayloadBytes: 1, TimeProvider.System, NullLogger.Instance);
}
