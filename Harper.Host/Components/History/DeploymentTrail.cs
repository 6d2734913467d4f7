using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Harper.Core.Components;

namespace Harper.Host.Components.History;

/// <summary>Writes down the steps of one deployment while it runs.</summary>
internal sealed class DeploymentTrail(DeploymentHistory history, DeploymentRecord record)
{
    private const int LongestMessage = 4_000;

    public Guid Id => record.DeploymentId;

    /// <param name="payload">Null: the files were fetched from a package.</param>
    public void Loading(byte[]? payload) => history.Keep(
        record = record.In("load", history.Now) with { PayloadSize = payload?.Length, PayloadHash = payload is null ? null : Convert.ToHexStringLower(SHA256.HashData(payload)) },
        payload);

    public void Replicating() => history.Keep(record = record.In("replicate", history.Now));

    /// <param name="replicated">The answers of the other nodes.</param>
    public void Succeeded(string? version, JsonObject[] replicated) => history.Keep(record.In(DeploymentRecord.Success, history.Now) with
    {
        Status = DeploymentRecord.Success, CompletedAt = history.Now, Version = version, PeerResults = [.. replicated.Select(ResultOf)],
    });

    public void Failed(string message) => history.Keep(record.FailedBy(Kept(message)) with { CompletedAt = history.Now });

    private static DeploymentRecord.PeerResult ResultOf(JsonObject answer) => $"{answer["status"]}" == DeploymentRecord.Failed
        ? new($"{answer["node"]}", DeploymentRecord.Failed, new(Kept($"{answer["reason"]}")))
        : new($"{answer["node"]}", DeploymentRecord.Success, null);

    private static string Kept(string message) => string.Concat(PackageAddress.WithoutSecrets(message).Take(LongestMessage));
}
