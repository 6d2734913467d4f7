using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Harper.Client;

/// <summary>Reads the answer of a search or a SELECT while it arrives.</summary>
internal static class Answers
{
    public static async IAsyncEnumerable<T> ReadAsync<T>(HarperClient client, ReadOnlyMemory<byte> read,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var answer = await client.Connection.RunAsync(read, isRepeatable: true, cancellation).ConfigureAwait(false);
        await foreach (var record in JsonSerializer.DeserializeAsyncEnumerable(answer, client.Json.Info<T>(), cancellation).ConfigureAwait(false))
            yield return record!;
    }
}
