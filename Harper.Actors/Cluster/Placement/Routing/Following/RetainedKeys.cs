using System.Buffers;
using System.Collections.Immutable;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Routing;

namespace Harper.Actors.Routing.Following;

/// <summary>Lists the keys of a routed table for a new subscription of MQTT, each with the properties of the retained publish that made its record.</summary>
internal static class RetainedKeys
{
    private const int PageKeys = 256, PageBytes = 64 << 10;

    /// <param name="keys">The beginning of the keys, or with <paramref name="isExact"/> the only one.</param>
    /// <returns>The records in the order of their keys, and the last key that was looked at; null: there are no further ones.</returns>
    /// <exception cref="OperationError">502: the nodes that answer do not have all of them.</exception>
    public static async Task<(List<(VisibleRecord Record, byte[] Properties)> Found, byte[]? Last)> ReadAsync(
        RoutedTable routed, byte[] keys, bool isExact, byte[]? after, Func<RecordKey, bool> wants, CancellationToken cancellation)
    {
        var question = Question(keys, isExact, after);
        var started = routed.Table.Now;
        var answers = await AskAsync().ConfigureAwait(false);

        // A row that moves while the nodes are asked may be in no answer. Its new holder has it by the second round.
        if (!isExact && answers.Exists(answer => answer.Header.QuietMs <= routed.Table.Now - started)) answers.AddRange(await AskAsync().ConfigureAwait(false));

        var pages = answers.Select(answer => Read(answer.Body)).ToList();
        var last = pages.Where(page => page.HasMore).Select(RecordKey? (page) => page.Listed[^1].Key).Min();
        var listed = pages.SelectMany(page => page.Listed).Where(each => !(each.Key.CompareTo(last ?? each.Key) > 0)).ToLookup(each => each.Key);
        RecordKey[] wanted = [.. (isExact ? [new RecordKey(keys)] : listed.Select(same => same.Key)).Where(wants).Order()];
        var rows = await RoutedLookup.FindAsync(routed.Table, wanted, new() { AsksAll = routed.Layout.IsScattered }, cancellation).ConfigureAwait(false);
        if (rows.Failure is { } failure) throw failure;

        var (found, visible) = (new List<(VisibleRecord, byte[])>(), new VisibleRecords(routed.Table.Database.Now));
        for (var i = 0; i < wanted.Length; i++)
        {
            if (rows[i] is not { } row || routed.Table.Definition is not { } table || !visible.TrySee(table, wanted[i], row, out var record)) continue;
            found.Add((record.Copy(), listed[wanted[i]].FirstOrDefault(each => each.Version == record.Version && each.Properties.Length > 0).Properties ?? []));
        }

        return (found, last?.Span.ToArray());

        async Task<List<RoutedAnswer>> AskAsync()
        {
            while (true)
            {
                var nodes = (isExact ? routed.Layout.HoldersOf(new RecordKey(keys)).Add(routed.Self) : routed.Members).Distinct().Where(routed.IsPresent);
                var asked = await Task.WhenAll(nodes.Select(node =>
                    routed.AskAsync(node, FollowAnswers.Retained, question, OriginLogs.Patience, cancellation, OwedTo(routed, node)))).ConfigureAwait(false);
                var heard = asked.Select(each => each.Answer).OfType<RoutedAnswer>().ToList();
                var headers = heard.ConvertAll(answer => answer.Header);
                if (isExact || Completeness.OfTable(headers, heard.Count == routed.Members.Length)) return heard;
                if (!await TransientStates.PauseAsync(routed, routed.Layout, headers, [], started, null, cancellation).ConfigureAwait(false))
                    throw new OperationError(502, $"Some records of table '{routed.Table}' lie only on nodes that do not answer");
            }
        }
    }

    public static ReadOnlyMemory<byte> Answer(RoutedTable routed, ReadOnlyMemory<byte> question)
    {
        var from = new StoredReader(question);
        var (keys, isExact, after) = (from.Counted(), from.Byte() != 0, from.Rest());
        using var view = routed.Table.Database.OpenView();
        var table = routed.Table.In(view.Catalog) ?? throw OperationError.NotFound("it has dropped the table");
        var bytes = new ArrayBufferWriter<byte>();
        if (isExact)
        {
            if (view.TryRead(table, new RecordKey(keys), out var only)) Write(only);
            return bytes.WrittenMemory;
        }

        using var records = view.Scan(table, after.IsEmpty ? null : new RecordKey(after));
        for (var count = 1; records.MoveNext() && records.Current.Key.Span.StartsWith(keys.Span); count++)
        {
            Write(records.Current);
            if (count < PageKeys && bytes.WrittenCount < PageBytes) continue;

            // An empty key says that there may be more.
            new StoredWriter(bytes).Number(0);
            break;
        }

        return bytes.WrittenMemory;

        void Write(in VisibleRecord record)
        {
            var to = new StoredWriter(bytes);
            to.Counted(record.Key.Span);
            to.Double(record.Version);
            to.Counted(view.ReadProperties(table, record).Span);
        }
    }

    /// <summary>A client that has published here finds its record, although this node may only pass it on.</summary>
    private static ImmutableDictionary<NodeName, double>? OwedTo(RoutedTable routed, NodeName node) =>
        node == routed.Self ? null : ImmutableDictionary<NodeName, double>.Empty.Add(routed.Self, routed.Deliveries.OwedTo(node));

    private static ReadOnlyMemory<byte> Question(byte[] keys, bool isExact, byte[]? after)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new StoredWriter(bytes);
        to.Counted(keys);
        to.Number(isExact ? 1 : 0);
        to.Bytes(after);
        return bytes.WrittenMemory;
    }

    private static (List<(RecordKey Key, double Version, byte[] Properties)> Listed, bool HasMore) Read(ReadOnlyMemory<byte> answer)
    {
        var listed = new List<(RecordKey, double, byte[])>();
        for (var from = new StoredReader(answer); !from.AtEnd;)
        {
            if (from.Counted() is not { IsEmpty: false } key) return (listed, listed.Count > 0);
            listed.Add((new RecordKey(key), from.Double(), from.Counted().ToArray()));
        }

        return (listed, false);
    }
}
