using System.Collections;
using System.Collections.Immutable;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Reading;
using Harper.Core.Records;
using Harper.Core.Residency;
using Harper.Core.TransactionLog;
using Harper.Core.Wire.Control;

namespace Harper.Core.Sessions;

/// <summary>The last confirmation on a socket, also when it repeats a position.</summary>
/// <param name="Count">How many have come.</param>
/// <param name="At">When it came, by this node's clock.</param>
internal readonly record struct HeardConfirmation(double Position, long Count, double At);

/// <summary>
/// Finds the rows that must be copied to a node of v5 once more (rule 22). A change crosses a copy when v5 may have had it before the copied row, and this node
/// got it afterwards. Then v5 has either dropped the row or lost the change. One for each stream; not safe for two threads at once.
/// </summary>
/// <param name="maxRows">So many rows are watched, and one stretch of the log more. The others wait in the log.</param>
public sealed class CrossedRows(NodeName self, NodeName peer, TableFilter filter, GivenCopy stored, int maxRows = 100_000)
{
    /// <summary>A row goes again when it was not written for so long, and twice as long each further time, so that the rounds come to an end.</summary>
    public const double QuietMs = 3_000;

    /// <summary>How long after they are read v5 may store the last rows of a whole copy, and the few rows of a later round, unless it confirms them later.</summary>
    private const double CopyTakesMs = 60_000, RoundTakesMs = 2_000;

    /// <summary>v5 confirms too little while it saves a blob, so the rounds wait no longer than this for its confirmation.</summary>
    private const double ConfirmsWithinMs = 300_000;

    private const int ForgottenBits = 1 << 23;

    /// <summary>A socket that lives so long after a round has delivered it.</summary>
    private const double DeliveredMs = 120_000;

    /// <summary>How long v5 may need to read from a member that is back: it waits up to 30 s before it dials.</summary>
    private const double ReturnTakesMs = 40_000;

    private readonly Dictionary<(TableName Table, RecordKey Key), Watched> _rows = [];
    private double _read = stored.Open ?? 0;

    /// <summary>Which rows the rounds of earlier streams had is not known, so a change up to this version may have crossed one.</summary>
    private readonly double _earlierUntil = stored.SentAt + RoundTakesMs;

    /// <summary>The last copy or round, until v5 has confirmed it. Until then it is not known which changes have crossed it.</summary>
    private (double Position, long After, double Since, List<Watched>? Round)? _awaited;

    /// <summary>The hashes of the rows that were sent in a round and then made room for others, and when the last of them was sent.</summary>
    private BitArray? _forgotten;
    private double _forgottenAt;

    /// <summary>Must be stored before the rows that were made with it are sent.</summary>
    public GivenCopy Given { get; private set; } = stored;

    /// <summary>The last round stopped at a limit, and the next need not wait.</summary>
    public bool HasMore { get; private set; }

    /// <summary>
    /// See <see cref="SupplyState.AwayUntil"/>. v5 may lack the additions of a member that was away, and would add them to a row that holds them. So such a
    /// row waits.
    /// </summary>
    public ImmutableDictionary<NodeName, double> AwayUntil { get; set; } = ImmutableDictionary<NodeName, double>.Empty;

    /// <summary>What v5 has confirmed last on this socket; null: rows count as stored in the usual time.</summary>
    internal Func<HeardConfirmation>? Heard { get; init; }

    public void CopyBegins() => Given = Given with { Round = Given.Round + 1 };

    public void CopyEnds(double start, double now)
    {
        Given = Given with { Start = start, Until = Math.Max(start, now) + CopyTakesMs, Open = _read = start - ReturnTakesMs };
        Await(start, now, null);
    }

    /// <summary>The stream has read this stretch, which begins after that position.</summary>
    public void Passes(LogStretch stretch, double after)
    {
        if (Given.Open is null && stretch.Transactions.Any(MayCross)) Given = Given with { Open = _read = after };
    }

    /// <summary>The rows that are due, merged and raised, and the message that goes before them; null: none are due.</summary>
    /// <param name="readLog">Reads a stretch after a position.</param>
    /// <param name="streamed">The position up to which the stream has sent the log. A row that holds more must wait, or v5 would add an addition twice.</param>
    public (ControlFrame.CopyStart Start, ImmutableArray<CopiedChange> Rows)? NextRound(IReadView view, Func<double, LogStretch> readLog, double streamed, long maxBytes)
    {
        HasMore = false;
        if (IsAwaited(view.Now) || (HasMore = Collect(view, readLog, streamed))) return null;
        var sent = new List<Watched>();
        var start = V5Copies.StartOfRound(streamed);
        var rows = ImmutableArray.CreateBuilder<CopiedChange>();
        foreach (var (at, watched) in _rows.Where(row => row.Value.DueAt <= view.Now))
        {
            if (HasMore = maxBytes <= 0) break;
            try
            {
                if (Take(view, at.Table, at.Key, watched, streamed, new V5Raise(peer, Given.Round + 1, start.StartTime)) is not { } row) continue;
                rows.Add(row);
                sent.Add(watched);
                maxBytes -= at.Key.Length + row.Change.Value.Values.Length;
            }
            catch (OperationError)
            {
                // No holder of a spread row answers. The stream must not wait for that row after row.
                watched.DueAt = view.Now + (watched.Quiet *= 2);
                break;
            }
        }

        if (rows.Count == 0)
        {
            if (_read >= streamed && view.Now - Given.SentAt > DeliveredMs && _rows.Values.All(row => row.DueAt is null)) Given = Given with { Open = null };
            return null;
        }

        CopyBegins();
        Given = Given with { SentAt = view.Now };
        Await(streamed, view.Now, sent);
        return (start, rows.DrainToImmutable());
    }

    private static int BitOf((TableName Table, RecordKey Key) row) => row.GetHashCode() & (ForgottenBits - 1);

    private void Await(double position, double now, List<Watched>? round) => _awaited = Heard is null ? null : (position, Heard().Count, now, round);

    /// <summary>The position that follows the rows is confirmed once they are stored. What was written until then may have crossed them.</summary>
    private bool IsAwaited(double now)
    {
        if (_awaited is not var (position, after, since, round)) return false;
        var heard = Heard!();
        var isConfirmed = heard.Count > after && heard.Position >= position;
        if (!isConfirmed && now - since < ConfirmsWithinMs) return true;
        var storedAt = isConfirmed ? heard.At : now;
        foreach (var row in round ?? []) row.SentAt = storedAt;
        Given = round is null ? Given with { Until = Math.Max(Given.Until, storedAt + RoundTakesMs) } : Given with { SentAt = storedAt };
        _awaited = null;
        return false;
    }

    /// <summary>Changes of this node count up to the end of the copy: the stream repeats additions that its rows hold.</summary>
    private bool MayCross(LoggedTransaction entry) => entry.Stamp.Origin == self
        ? !IsBeforeCopy(entry) && entry.Stamp.Version + CopyTakesMs <= Given.Until
        : entry.Stamp.Version <= Math.Max(Given.Until, Given.SentAt + RoundTakesMs);

    /// <summary>The last millisecond before the start belongs to the copy, because its rows may have had no room to be raised.</summary>
    private bool IsBeforeCopy(LoggedTransaction entry) => entry.Position <= Given.Start - 1;

    /// <summary>A third node's addition that came here shortly before the copy may reach v5 after the row that holds it.</summary>
    private bool MayDiffer(Row row, LoggedTransaction entry) => IsBeforeCopy(entry)
        ? !row.Adds.IsEmpty && (entry.Stamp.Origin != peer || entry.Position > Given.Start - RoundTakesMs)
        : !row.Adds.IsEmpty || V5Raise.HasOthers(row, entry.Stamp.Origin);

    /// <summary>Whether v5 may still lack an addition of a third node that the row holds.</summary>
    private bool MayBeUnread(Stamp add, double now) => add.Origin != peer && add.Origin != self
        && now < Math.Max(AwayUntil.GetValueOrDefault(add.Origin), add.Version <= Given.Start ? add.Version : 0) + ReturnTakesMs;

    private void MakeRoom()
    {
        foreach (var (at, row) in _rows.Where(row => row.Value.DueAt is null))
        {
            (_forgotten ??= new BitArray(ForgottenBits))[BitOf(at)] = true;
            _forgottenAt = Math.Max(_forgottenAt, row.SentAt);
            _rows.Remove(at);
        }
    }

    /// <summary>Reads one stretch, so that the stream has its turns in between. True: more can be read.</summary>
    private bool Collect(IReadView view, Func<double, LogStretch> readLog, double streamed)
    {
        if (_rows.Count >= maxRows) MakeRoom();
        if (_read >= streamed || _rows.Count >= maxRows) return false;
        var stretch = readLog(_read);
        foreach (var entry in stretch.Transactions.Where(entry => entry.Position <= streamed && MayCross(entry)))
            foreach (var logged in entry.Changes.Where(logged => logged.IsApplied)) Watch(view, logged.Change.Table, logged.Change.Key, entry);
        _read = stretch.Transactions.IsEmpty ? streamed : Math.Min(streamed, stretch.ReadThrough);
        return _read < streamed;
    }

    private void Watch(IReadView view, TableName name, RecordKey key, LoggedTransaction entry)
    {
        // Until a round is delivered, each new stream sends its rows again anyway. So only a change that came late counts against earlier streams.
        var version = entry.Stamp.Version;
        var until = entry.Position - version > DeliveredMs / 2 ? Math.Max(Given.Until, _earlierUntil) : Given.Until;
        if (_forgotten?[BitOf((name, key))] == true) until = Math.Max(until, _forgottenAt + RoundTakesMs);
        if (_rows.TryGetValue((name, key), out var watched))
        {
            if (version <= Math.Max(until, watched.SentAt + RoundTakesMs)) watched.DueAt ??= 0;
        }
        else if (version <= until && LocalTables.MayPass(view.Catalog, name, filter)
            && view.Catalog.Find(name) is { } table && view.ReadRow(table, key) is { } row && MayDiffer(row, entry))
        {
            _rows[(name, CopyWalk.Owned(key))] = new Watched();
        }
    }

    private CopiedChange? Take(IReadView view, TableName name, RecordKey key, Watched watched, double streamed, V5Raise raise)
    {
        watched.DueAt = null;
        if (view.Catalog.Find(name) is not { } table || view.ReadRow(table, key) is not { } row || Referral.Is(row.Value)) return null;
        if (row.Latest.Version > Math.Min(streamed, view.Now - watched.Quiet))
        {
            watched.DueAt = row.Latest.Version + watched.Quiet;
            return null;
        }

        if (row.OpenAdds.Any(add => MayBeUnread(add.Stamp, view.Now)))
        {
            watched.DueAt = view.Now + QuietMs;
            return null;
        }

        if (!view.TryRead(table, key, out var seen)) return null;
        (watched.SentAt, watched.Quiet) = (view.Now, watched.Quiet * 2);
        return CopyWalk.Owned(raise.Of(RowForOriginal.Of(table, key, row, seen, isMerged: true)[0], row));
    }

    private sealed class Watched
    {
        /// <summary>When the row is looked at next; null: v5 has it, unless another change crosses.</summary>
        public double? DueAt { get; set; } = 0;

        public double SentAt { get; set; }

        public double Quiet { get; set; } = QuietMs;
    }
}
