using System.Text.Json.Serialization;
using Harper.Client;
using Harper.Host.Embedding;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Client;

/// <summary>One node, and a client for each way to it.</summary>
public sealed class ClientNode : IAsyncLifetime
{
    public const string Url = "http://127.17.1.2:9925";

    private SecuredNode _node = null!;
    private HarperClient _local = null!;

    public HarperClient Remote { get; } = new(Url, "admin", SecuredNode.Password);

    /// <summary>A client in process that may fetch. The one of <see cref="By"/> fails its spec with the first notice.</summary>
    public HarperClient Noting(List<string> notices) => new(Local, new HarperClientOptions { OnNotice = notices.Add });

    public IHarperConnection Local { get; private set; } = null!;

    public HarperClient By(Way way) => way == Way.Network ? Remote : _local;

    public Task<ITable<T>> NewTableAsync<T>(Way way) where T : class => By(way).EnsureTableAsync<T>("t" + Guid.NewGuid().ToString("N"));

    public async ValueTask InitializeAsync()
    {
        _node = await SecuredNode.StartAsync(new Uri(Url).Host);
        Local = new LocalConnection(_node.Operations, OperationNode.Admin, Path.Combine(_node.Root, "tmp"));
        _local = new HarperClient(Local, new HarperClientOptions { OnNotice = notice => Assert.Fail(notice) });
    }

    public ValueTask DisposeAsync()
    {
        Remote.Dispose();
        return _node.DisposeAsync();
    }
}

/// <summary>The classes of the client share their node, whose address is fixed.</summary>
[CollectionDefinition(nameof(ClientNode))]
public sealed class ClientNodeUsers : ICollectionFixture<ClientNode>;

public enum Way { Network, InProcess }

internal enum Size { Small, Medium, Large }

internal sealed record Owner(string City);

internal sealed record Dog(string? Id, [Indexed] string? Name = null, [Indexed] int Age = 0)
{
    [Indexed]
    public double? Weight { get; init; }

    [JsonPropertyName("is good")]
    public bool IsGood { get; init; }

    public Size Size { get; init; }

    [JsonConverter(typeof(JsonStringEnumConverter))]
    public Size Collar { get; init; }

    public DateTimeOffset Born { get; init; }

    public string[]? Tags { get; init; }

    public Owner? Owner { get; init; }
}

internal static class Changes
{
    public static async Task<Change<T>> NextAsync<T>(this IAsyncEnumerator<Change<T>> changes) where T : class
    {
        Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(Wait.Deadline));
        return changes.Current;
    }

    public static async Task ExpectAsync<T>(this IAsyncEnumerator<Change<T>> changes, params string[] expected) where T : class
    {
        foreach (var one in expected)
        {
            var change = await changes.NextAsync();
            Assert.Equal(one, $"{change.Kind} {change.Key}".TrimEnd());
        }
    }
}
