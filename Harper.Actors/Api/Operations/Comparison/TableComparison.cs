using System.Buffers;
using System.Text.Json;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Schema;
using Harper.Core.Verification;

namespace Harper.Actors.Operations.Verification;

/// <summary>The result of comparing one table with one peer.</summary>
/// <param name="Ranges">Ranges of keys that differed and were merged both ways.</param>
/// <param name="HealedHere">Changes that this node lacked; <c>HealedThere</c>: that the peer lacked.</param>
public sealed record TableVerdict(NodeName Peer, string State, int Ranges, long HealedHere, long HealedThere, string? Error)
{
    /// <summary>The peer is an original, so nothing was merged.</summary>
    public bool IsOriginal { get; init; }

    public const string Equal = "equal", Healed = "healed", Failed = "failed";

    /// <summary>
    /// One of the two nodes left out old rows on purpose (<c>start_time</c>), or deleted rows for itself alone (<c>delete_records_before</c>). Such a
    /// difference is healed only when an operator asks for it.
    /// </summary>
    public const string Partial = "partial";

    /// <summary>
    /// <c>counted</c>: the peer is an original and has as many rows, of which none differs. <see cref="Differs"/>: it has not; or, with a node of this system,
    /// readers still see different rows after merging.
    /// </summary>
    public const string Counted = "counted", Differs = "differs";
}

/// <summary>
/// Compares a table with a peer's by digests, first as a whole, then by ranges, and merges the differences both ways (rule 28). Changes on their way make a
/// difference for a moment, so the whole table must differ twice before ranges are compared.
/// </summary>
internal sealed class TableComparison(IDatabaseHandle database, TableName table, NodeName peer, IVerificationPeers peers)
{
    private readonly BlobExchange _contents = new(database, peer, peers);
    private bool _isPartial = database.Engine.Positions.Since is not null;

    private readonly TableDefinition? _compared = database.Engine.Catalog.Find(table);
    private string? _heldThere;
    private bool _isSpreadThere;

    private const int RowsPerRange = 1000;
    private static readonly TimeSpan Settling = TimeSpan.FromMilliseconds(500);

    /// <param name="byHand">An operator asked for the comparison, so rows that one node left out or deleted for itself alone are fetched too.</param>
    public async Task<TableVerdict> RunAsync(bool byHand, CancellationToken cancellation)
    {
        try
        {
            database.RequireReplica(ReplicaUse.Count, _compared);
            for (var attempt = 0; attempt < 2; attempt++)
            {
                if (await IsEqualAsync(DigestForm.Full, cancellation).ConfigureAwait(false)) return new TableVerdict(peer, TableVerdict.Equal, 0, 0, 0, null);
                if (_isPartial && !byHand) return new TableVerdict(peer, TableVerdict.Partial, 0, 0, 0, null);
                await Task.Delay(Settling, cancellation).ConfigureAwait(false);
            }

            // If only the full digests differ, readers see no difference: one node has dropped tombstones (rule 25) that the other still has.
            var visible = !await IsEqualAsync(DigestForm.Values, cancellation).ConfigureAwait(false);
            var verdict = await HealAsync(byHand, cancellation).ConfigureAwait(false);
            return visible ? await ProvenAsync(verdict, cancellation).ConfigureAwait(false) : verdict with { State = TableVerdict.Equal };
        }
        catch (OperationError failure)
        {
            return new TableVerdict(peer, TableVerdict.Failed, 0, 0, 0, failure.Message);
        }
    }

    /// <summary>For the hidden tables: a declaration that was merged out of its order could swap in a stage whose rows have not all come.</summary>
    public async Task<TableVerdict> WithoutMergingAsync(CancellationToken cancellation)
    {
        try
        {
            var verdict = await ProvenAsync(new TableVerdict(peer, TableVerdict.Equal, 0, 0, 0, null), cancellation).ConfigureAwait(false);
            return verdict.State == TableVerdict.Equal ? verdict : verdict with
            {
                Error = "declarations and sequences are not merged: if they still differ when nobody writes, run resync_database on the node that lacks some",
            };
        }
        catch (OperationError failure)
        {
            return new TableVerdict(peer, TableVerdict.Failed, 0, 0, 0, failure.Message);
        }
    }

    /// <summary>
    /// Readers may still see a difference after merging, because rows whose time is ahead of a node's clock are held back. So the tables are compared once
    /// more.
    /// </summary>
    private async Task<TableVerdict> ProvenAsync(TableVerdict verdict, CancellationToken cancellation)
    {
        for (var attempt = 0; attempt < 4; attempt++)
        {
            if (await IsEqualAsync(DigestForm.Values, cancellation).ConfigureAwait(false)) return verdict;
            await Task.Delay(Settling, cancellation).ConfigureAwait(false);
        }

        var here = HeldChanges.Of(database.Engine).Where(held => held.Tables.Contains(table)).Select(held => held.Describe(database.Name)).ToList();
        var there = _heldThere is null ? [] : new[] { $"{peer} says: {_heldThere}" };
        var why = string.Join("; ", here.Concat(there));
        return verdict with
        {
            State = TableVerdict.Differs,
            Error = why.Length > 0 ? $"what can be read differs: {why}" : "what can be read differs still after merging: where it is written to meanwhile, compare again when it is quiet",
        };
    }

    private async Task<bool> IsEqualAsync(DigestForm form, CancellationToken cancellation)
    {
        var theirs = await CallAsync("table_digest", null, null, default, cancellation, form).ConfigureAwait(false);
        _heldThere = theirs.TryGetProperty("held", out var held) ? held.GetString() : null;
        using var view = database.OpenView();
        if (theirs.TryGetProperty("line", out var line) && view.Catalog.Find(table)?.Declaration is { } own && own.Life.Line != line.GetDouble())
            throw new OperationError(409, SchemaRow.DeclaredTwice(database.Name, own.RowKey));
        _isSpreadThere = theirs.TryGetProperty("spread", out _);
        _isPartial |= theirs.TryGetProperty("since", out _) || theirs.TryGetProperty("thinned", out _) || view.Catalog.Find(table) is { IsThinned: true };
        return view.Catalog.FindStored(table) is { } definition
            && Matches(TableDigest.Of(view, definition, form), theirs);
    }

    /// <summary>An older peer says nothing about the times of expiry.</summary>
    private static bool Matches(RangeDigest own, JsonElement theirs) =>
        theirs.GetProperty("digest").GetString() == own.Sha256 && (!theirs.TryGetProperty("times", out var times) || times.GetString() == own.Times);

    /// <param name="isAsked">Rows may have been deleted on one node alone since the digests were compared. They come back only when an operator asks.</param>
    private async Task<TableVerdict> HealAsync(bool isAsked, CancellationToken cancellation)
    {
        var (ranges, here, there) = (0, 0L, 0L);
        foreach (var range in OwnRanges())
        {
            var theirs = await CallAsync("range_digest", range.After, range.UpTo, default, cancellation).ConfigureAwait(false);
            if (Matches(range, theirs)) continue;
            var vectors = ExchangeVectors.Of(database.Engine, table);
            var own = OwnRows(range);
            await _contents.GiveAsync(RowExchangeCodec.Read(table, own), cancellation).ConfigureAwait(false);
            var answer = await CallAsync("exchange_rows", range.After, range.UpTo, own, cancellation, isAsked: isAsked, vectors: vectors).ConfigureAwait(false);
            var rows = RowExchangeCodec.Read(table, answer.GetProperty("rows").GetBytesFromBase64());
            await _contents.FetchAsync(rows, cancellation).ConfigureAwait(false);
            var vectorsThere = ExchangeVectors.Read(name => answer.TryGetProperty(name, out var member) ? member : null);
            var merge = vectorsThere.Merge(rows, peer) with { IsAsked = isAsked, Compared = _compared };
            var merged = await database.CommitOrThrowAsync<CommitResult.Maintained>(merge).ConfigureAwait(false);
            here += merged.Count;
            there += answer.GetProperty("healed").GetInt64();
            ranges++;
        }

        return new TableVerdict(peer, here + there == 0 ? TableVerdict.Equal : TableVerdict.Healed, ranges, here, there, null);
    }

    private List<RangeDigest> OwnRanges()
    {
        using var view = database.OpenView();
        return view.Catalog.Find(table) is { } definition ? [.. TableDigest.Ranges(view, definition, DigestForm.Full, RowsPerRange)] : [];
    }

    private byte[] OwnRows(RangeDigest range)
    {
        using var view = database.OpenView();
        return view.Catalog.Find(table) is { } definition && definition.Incarnation == _compared?.Incarnation
            ? RowExchangeCodec.Write(view, ExchangeOperations.Exchangeable(definition, _isSpreadThere), range.After, range.UpTo, ExchangeOperations.MaxBytes)
            : [];
    }

    private Task<JsonElement> CallAsync(
        string operation, RecordKey? after, RecordKey? upTo, ReadOnlyMemory<byte> rows, CancellationToken cancellation,
        DigestForm form = DigestForm.Full, bool isAsked = true, ExchangeVectors? vectors = null)
    {
        var buffer = new ArrayBufferWriter<byte>(256);
        using (var writer = new Utf8JsonWriter(buffer))
        {
            writer.WriteStartObject();
            writer.WriteString("operation", operation);
            writer.WriteString("database", database.Name.Value);
            writer.WriteString("table", table.Value);
            if (form == DigestForm.Values) writer.WriteString("form", "values");
            if (operation == "table_digest") writer.WriteBoolean("times", true);
            vectors?.Write(writer);
            if (after is { } first) writer.WriteBase64String("after", first.Span);
            if (upTo is { } last) writer.WriteBase64String("up_to", last.Span);
            if (operation == "exchange_rows") writer.WriteBase64String("rows", rows.Span);
            ComparisonRules.Of(database.Engine.Catalog.Find(table)).Announce(writer);
            if (operation == "exchange_rows" && _compared is { Declaration: not null }) writer.WriteNumber("began", _compared.Began);
            if (!isAsked) writer.WriteBoolean("asked", false);
            writer.WriteEndObject();
        }

        return peers.CallAsync(peer, buffer.WrittenMemory, cancellation);
    }
}
