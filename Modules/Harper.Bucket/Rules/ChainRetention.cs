using Harper.Core.Commit;
namespace Harper.Core.Buckets;

/// <summary>Decides when a chain needs a base, and what it no longer needs.</summary>
internal sealed record ChainRetention(double KeepMs)
{
    private const double DayMs = 86_400_000;
    private const long LeastBytes = 256 << 20;

    public double BaseEveryMs => Math.Min(DayMs, KeepMs / 2);

    public static ChainBase? NewestOf(ChainHead head, string database, Guid run) => head.Bases.FindLast(each => each.Database == database && each.Run == run);

    /// <summary>Whether no moment that the head offers needs the object.</summary>
    public static bool IsSpare(ChainHead head, string name) =>
        ObjectNames.NumberOf(name) < head.First && !head.Bases.Exists(each => name.StartsWith(each.Bundle.Name, StringComparison.Ordinal));

    /// <summary>A base is also due when the changes after the last one would take far longer to replay than a new one takes to fetch.</summary>
    public bool IsDue(ChainBase? newest, DatabaseHead database, double now) => newest is null || now - newest.Time >= BaseEveryMs
        || Threshold.BytesAfterBase.IsExceeded(database.Bytes - newest.RunBytes, Math.Max(LeastBytes, newest.Bundle.Bytes));

    /// <summary>An archive must not keep dropped or expired records for ever.</summary>
    public bool MayUseAgain(ChainBase newest, DatabaseHead state, IDatabaseEngine database, double now) =>
        newest.RunBytes == state.Bytes && now - newest.Saved < KeepMs && !database.StoredTables.Any(table => table.DroppedAt >= newest.Saved);

    /// <summary>Gives up a base only when a later one serves the oldest moment that is kept, or when its run ended before that moment.</summary>
    /// <param name="begun">The first segment that a base needs which is still being written.</param>
    public ChainHead Trim(ChainHead head, long begun)
    {
        var oldest = head.Mark - KeepMs;
        var bases = head.Bases.ConvertAll(each => each.Ended is null && HasEnded(each) ? each with { Ended = head.Mark } : each)
            .RemoveAll(
            each => each.Ended < oldest || head.Bases.Exists(next => next.Database == each.Database && next.Time > each.Time && next.Time <= oldest));
        var needed = bases.Where(each => each.Database != ChainBase.Applications).Select(each => each.Segment);
        return head with { Bases = bases, First = Math.Max(head.First, needed.Append(begun).Append(head.SchemaAt).Min()) };

        bool HasEnded(ChainBase each) => each.Database != ChainBase.Applications && head.Databases.GetValueOrDefault(each.Database)?.Run != each.Run;
    }
}
