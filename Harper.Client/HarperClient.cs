using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Harper.Client;

/// <summary>The way to a cluster, or to a node in this process. One instance serves all threads of a program.</summary>
public sealed class HarperClient : IDisposable
{
    private readonly IDisposable? _owned;

    /// <param name="url">A node's operations port, such as <c>http://localhost:9925</c>.</param>
    public HarperClient(string url, string username, string password)
        : this(new HarperClientOptions { Urls = [url], Username = username, Password = password })
    {
    }

    public HarperClient(HarperClientOptions options)
        : this(new HttpConnection(options), options) => _owned = (IDisposable)((TracedConnection)Connection).Inner;

    /// <summary>A client over a connection that its caller owns. It is cheap enough to make one per request.</summary>
    public HarperClient(IHarperConnection connection, HarperClientOptions? options = null)
    {
        Connection = new TracedConnection(connection);
        Options = options ?? new HarperClientOptions();
        Json = RecordJson.From(Options.Json);
    }

    /// <summary>
    /// Names what this client has written and read, for another client or for <c>X-Harper-Session</c>. Null: nothing yet, or it runs in process.
    /// </summary>
    public string? Session => (_owned as HttpConnection)?.Session.Token;

    internal IHarperConnection Connection { get; }

    internal HarperClientOptions Options { get; }

    internal JsonSerializerOptions Json { get; }

    /// <summary>The declared types of keys, for the tables that were asked.</summary>
    internal ConcurrentDictionary<(string Database, string Table), string> KeyTypes => field ??= new();

    /// <summary>The names of keys, for the tables that were asked.</summary>
    internal ConcurrentDictionary<(string Database, string Table), string> KeyNames => field ??= new();

    /// <summary>A table that exists. Nothing is sent until it is used.</summary>
    /// <param name="name">Null: the name in the type's <c>[Table]</c>, or else that of the type.</param>
    /// <param name="database">Null: the <c>Schema</c> in the type's <c>[Table]</c>, or else the client's database.</param>
    public ITable<T> Table<T>(string? name = null, string? database = null) where T : class => new Table<T>(this, name, database);

    /// <summary>Creates the table if it is missing, and adds the attributes and indexes that the type has gained. It removes nothing.</summary>
    public async Task<ITable<T>> EnsureTableAsync<T>(string? name = null, string? database = null, CancellationToken cancellation = default) where T : class
    {
        await TableSchema.EnsureAsync(TableBinding.Of<T>(this, name, database), cancellation).ConfigureAwait(false);
        return Table<T>(name, database);
    }

    /// <summary>Begins to collect writes that take effect together.</summary>
    public HarperTransaction BeginTransaction() => new(this);

    /// <summary>
    /// Runs code that reads and writes through a transaction, and commits it. If a record that it has read has changed by then, nothing is written and the code
    /// runs again. So the code must have no other effects.
    /// </summary>
    /// <exception cref="HarperException">409: other writes kept changing the records for <see cref="HarperClientOptions.TransactionTimeout"/>.</exception>
    public Task<TResult> TransactAsync<TResult>(Func<HarperTransaction, Task<TResult>> work, CancellationToken cancellation = default) =>
        TransactionRuns.RunAsync(this, work, cancellation);

    /// <inheritdoc cref="TransactAsync{TResult}"/>
    public Task TransactAsync(Func<HarperTransaction, Task> work, CancellationToken cancellation = default) => TransactAsync(
        async transaction =>
        {
            await work(transaction).ConfigureAwait(false);
            return true;
        },
        cancellation);

    /// <summary>Lets further requests see what the client of another <see cref="Session"/> has written and read.</summary>
    /// <exception cref="NotSupportedException">The client runs in process.</exception>
    public void JoinSession(string session) =>
        (_owned as HttpConnection ?? throw new NotSupportedException("Only a client with URLs has a session")).Session.Add(session);

    /// <summary>Runs any operation of the operations API: <c>RunAsync(new { operation = "cluster_status" })</c>. Names are sent as they are written.</summary>
    /// <exception cref="HarperException">The node refused it, or did not answer.</exception>
    [RequiresUnreferencedCode("The operation is read by reflection: pass a JsonObject.")]
    [RequiresDynamicCode("The operation is read by reflection: pass a JsonObject.")]
    public Task<JsonElement> RunAsync(object operation, CancellationToken cancellation = default) =>
        RunAsync(JsonSerializer.SerializeToUtf8Bytes(operation), isRepeatable: false, cancellation);

    /// <summary>Runs any operation of the operations API, also in a trimmed program.</summary>
    /// <exception cref="HarperException">The node refused it, or did not answer.</exception>
    public Task<JsonElement> RunAsync(JsonObject operation, CancellationToken cancellation = default) =>
        RunAsync(JsonSerializer.SerializeToUtf8Bytes(operation, PlainJson.Default.JsonObject), isRepeatable: false, cancellation);

    public void Dispose() => _owned?.Dispose();

    internal async Task<JsonElement> RunAsync(ReadOnlyMemory<byte> operation, bool isRepeatable, CancellationToken cancellation)
    {
        using var answer = await Connection.RunAsync(operation, isRepeatable, cancellation).ConfigureAwait(false);
        return await JsonSerializer.DeserializeAsync(answer, Json.Info<JsonElement>(), cancellation).ConfigureAwait(false);
    }

    /// <param name="write">The fields of the operation.</param>
    internal Task<JsonElement> WriteAsync(Action<Utf8JsonWriter> write, CancellationToken cancellation)
    {
        var operation = RecordJson.Object(json =>
        {
            write(json);
            if (Options.Confirmations != 0) json.WriteNumber("replicatedConfirmation", Options.Confirmations);
        });
        return RunAsync(operation, isRepeatable: false, cancellation);
    }
}
