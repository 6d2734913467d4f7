using Harper.Actors.Operations;

namespace Harper.Actors.Cluster;

/// <summary><c>create_join_token</c>.</summary>
internal sealed class JoinTokenOperations(JoinTokens tokens) : IOperationFamily
{
    public IEnumerable<OperationEntry> Entries => [new("create_join_token", OperationAccess.SuperUser, CreateAsync) { NeedsCluster = true }];

    private async ValueTask<OperationAnswer> CreateAsync(OperationCall call, CancellationToken cancellation) =>
        OperationAnswer.Json(await tokens.CreateAsync(call.Fields, cancellation).ConfigureAwait(false));
}
