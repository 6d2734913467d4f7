using System.Text.Json;
using GraphQL;
using Harper.Actors.Resources;
using Harper.Core.Memory;
using Harper.Core.Operations;
using Harper.Core.Rest;
using Harper.Host.Http;

namespace Harper.Host.GraphQl;

/// <summary>One query while it runs: it asks the resources, and keeps the answer within its limits. The library wants such a context as a dictionary.</summary>
internal sealed class QueryRun(ResourceRequest asking, MemoryLease lease) : Dictionary<string, object?>
{
    private const long MaxValues = 500_000, MaxBytes = 32 << 20;

    /// <summary>What the library takes for each value of an answer, and what each byte of the records takes in all its copies.</summary>
    private const int ValueCost = 200, ByteCost = 5;

    private long _values, _read, _shown;

    /// <summary>Searches as <c>QUERY</c> does, so that the class of a table has its say.</summary>
    /// <exception cref="ExecutionError">The resource refuses the search. The other fields of the query go on.</exception>
    public async ValueTask<JsonElement> SearchAsync(IResource resource, byte[] query, CancellationToken cancellation)
    {
        var request = asking with
        {
            Method = "QUERY",
            Target = ResourceTarget.Of($"/{resource.Path}/", resource.Path.Length, ""),
            Body = new GivenBody(query),
            Header = name => name is "Prefer" or "Content-Length" ? null : asking.Header(name),
            Conditions = RequestConditions.None,
        };
        using var found = new Records(this);
        try
        {
            var answer = await resource.RunAsync(request, cancellation).ConfigureAwait(false);
            if (answer is not { Status: < 300, Raw: null } or { Stream: null, Value: null })
                throw new OperationError(answer.Status < 400 ? 500 : answer.Status, $"/{resource.Path} answered with {answer.Status} and no records");
            using (var json = new Utf8JsonWriter(found, AnswerWriter.Json))
            {
                if (answer.Stream is { } stream) await stream(json, cancellation).ConfigureAwait(false);
                else answer.Value!(json);
            }
            return JsonElement.Parse(found.GetBuffer().AsSpan(0, (int)found.Length), new JsonDocumentOptions { MaxDepth = 256 });
        }
        catch (OperationError error) when (!found.IsFull)
        {
            asking.Data.Discard();
            throw new ExecutionError(error.Message) { Extensions = new() { ["status"] = error.Status } };
        }
    }

    /// <summary>Aliases can repeat a long value many times, so what is shown counts beside what was read.</summary>
    /// <exception cref="OperationError">413: the answer is too large. 503: other requests hold the memory.</exception>
    public void Take(long values, long read, long shown)
    {
        (_values, _read, _shown) = (_values + values, _read + read, _shown + shown);
        if (_values > MaxValues || Math.Max(_read, _shown) > MaxBytes)
            throw new OperationError(413, $"An answer has at most {MaxValues} values and {MaxBytes >> 20} MiB: page with limit and offset");
        lease.Need((_values * ValueCost) + (Math.Max(_read, _shown) * ByteCost));
    }

    private sealed class Records(QueryRun run) : MemoryStream
    {
        public bool IsFull { get; private set; }

        public override void Write(byte[] buffer, int offset, int count)
        {
            IsFull = true;
            run.Take(0, count, 0);
            IsFull = false;
            base.Write(buffer, offset, count);
        }
    }
}
