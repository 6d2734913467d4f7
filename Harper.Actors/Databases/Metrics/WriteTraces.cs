using System.Collections.Immutable;
using System.Diagnostics;
using Harper.Actors.Commit;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Records;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Metrics;

/// <summary>A request to the writer that belongs to a trace.</summary>
internal sealed record TracedCommit(ActivityContext Parent, DateTime Queued);

/// <summary>
/// Follows traced writes to the disk, and remembers their spans by stamp, so that the trace can travel with the transaction to the peers. Nothing of a trace is
/// stored: a transaction that leaves after a restart, or after very many other traced ones, travels without it. Safe for any thread.
/// </summary>
public sealed class WriteTraces(ActivitySource source)
{
    private const int Remembered = 16_384;

    private readonly Lock _gate = new();
    private readonly Dictionary<(DatabaseName, Stamp), ActivityContext> _spans = [];
    private readonly Queue<(DatabaseName, Stamp)> _oldestFirst = new();

    public ActivitySource Source => source;

    /// <summary>Called on the thread that hands a request to the writer; null: it belongs to no trace.</summary>
    internal TracedCommit? Begin(DatabaseName database, CommitRequest request) => request switch
    {
        CommitRequest.Local when Activity.Current is { Recorded: true, IsStopped: false } caller => new TracedCommit(caller.Context, DateTime.UtcNow),
        CommitRequest.Remote remote when Find(database, remote.Transaction.Stamp) is { } sender => new TracedCommit(sender, DateTime.UtcNow),
        _ => null,
    };

    internal void Committed(DatabaseName database, List<PendingCommit> group, ImmutableArray<CommitResult> results, TimeSpan took)
    {
        var ended = DateTime.UtcNow;
        for (var i = 0; i < group.Count; i++)
        {
            if (group[i].Trace is not { } trace) continue;
            var remote = group[i].Request as CommitRequest.Remote;
            var (name, kind) = remote is null ? ("commit", ActivityKind.Producer) : ("apply", ActivityKind.Consumer);
            using var span = source.StartActivity($"{name} {database}", kind, trace.Parent, startTime: trace.Queued);
            if (span is null) continue;
            span.SetTag("db.namespace", database.Value).SetTag("harper.records", group[i].Records).SetTag("harper.via", remote?.Via.Value).SetEndTime(ended);
            if (results[i] is CommitResult.Rejected rejected)
            {
                span.SetStatus(ActivityStatusCode.Error, rejected.Reason.ToString());
                continue;
            }

            using var disk = source.StartActivity("write batch", ActivityKind.Internal, span.Context, startTime: ended - took);
            disk?.SetTag("harper.batch.requests", group.Count).SetEndTime(ended);
            if ((remote?.Transaction.Stamp ?? (results[i] as CommitResult.Written)?.Stamp) is not { Version: > 0 } stamp) continue;
            span.SetTag("harper.origin", stamp.Origin.Value).SetTag("harper.version", stamp.Version);
            Remember(database, stamp, span.Context);
        }
    }

    /// <summary>If a transaction is traced, adds the message that tells a peer which span its work continues.</summary>
    internal void Announce(DatabaseName database, Stamp stamp, List<byte[]> messages)
    {
        if (Find(database, stamp) is { } span) messages.Add(ControlFrameCodec.Encode(new ControlFrame.TraceParent(stamp, $"00-{span.TraceId}-{span.SpanId}-01")));
    }

    /// <summary>Notes what a peer said of a transaction that it is about to send.</summary>
    internal void Announced(DatabaseName database, ControlFrame.TraceParent trace)
    {
        const int longestHostName = 255;
        if (trace.Stamp.Origin.Value.Length <= longestHostName && ActivityContext.TryParse(trace.Parent, null, isRemote: true, out var span))
            Remember(database, trace.Stamp, span);
    }

    private ActivityContext? Find(DatabaseName database, Stamp stamp)
    {
        lock (_gate) return _spans.TryGetValue((database, stamp), out var span) ? span : null;
    }

    private void Remember(DatabaseName database, Stamp stamp, ActivityContext span)
    {
        lock (_gate)
        {
            if (_spans.TryAdd((database, stamp), span)) _oldestFirst.Enqueue((database, stamp));
            else _spans[(database, stamp)] = span;
            if (_oldestFirst.Count > Remembered) _spans.Remove(_oldestFirst.Dequeue());
        }
    }
}
