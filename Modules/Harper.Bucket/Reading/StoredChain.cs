using Harper.Core.Buckets;

namespace Harper.Actors.Buckets;

/// <summary>A chain in a bucket. A listing only says where to begin looking for its end; every other name follows from a head.</summary>
internal sealed class StoredChain(SealedBucket bucket, ChainHead newest)
{
    private const int MostDamagedEnds = 3;

    private readonly Dictionary<long, Segment> _heads = [];

    public SealedBucket Bucket => bucket;

    public ChainHead Newest => newest;

    /// <summary>What is wrong with the segment after the newest; null: there is none.</summary>
    public string? Damage
    {
        get => field is null ? null : $"{field} (moments up to {MomentPlan.Text(newest.Mark)} do not need it)";
        private init;
    }

    /// <summary>Null: it has no segment.</summary>
    /// <exception cref="InvalidDataException">Its last segments cannot be read.</exception>
    public static async Task<StoredChain?> OpenAsync(SealedBucket bucket, string id, CancellationToken cancellation)
    {
        var last = await bucket.Objects.ListAsync(ObjectNames.Segments(id), cancellation).Select(ObjectNames.NumberOf).MaxAsync(null, cancellation)
            .ConfigureAwait(false) ?? 0;
        while (await bucket.HasAsync(ObjectNames.Segment(id, last + 1), cancellation).ConfigureAwait(false)) last++;
        string? damage = null;
        for (var number = last; number > Math.Max(0, last - MostDamagedEnds); number--)
        {
            try
            {
                return new StoredChain(
                    bucket, Segment.Read(await bucket.ReadAsync(ObjectNames.Segment(id, number), cancellation).ConfigureAwait(false)).Head)
                { Damage = damage };
            }
            catch (InvalidDataException broken)
            {
                damage = broken.Message;
            }
        }

        return damage is null ? null : throw new InvalidDataException(damage);
    }

    public static IEnumerable<string> Names(string chain, long first, long last)
    {
        for (var number = first; number <= last; number++) yield return ObjectNames.Segment(chain, number);
    }

    public IAsyncEnumerable<Segment> ReadAsync(long first, long last, CancellationToken cancellation) =>
        bucket.ReadAsync(Names(newest.Chain, first, last), cancellation).Select(bytes => Segment.Read(bytes));

    /// <summary>Damage is only told, because the plan decides whether the moment needs this chain.</summary>
    /// <param name="until">The moment that was asked for; null: the last one, which a damaged end may hold.</param>
    public async Task<ChainAt> AtAsync(double moment, double? until, CancellationToken cancellation)
    {
        try
        {
            return Damage is null || until <= newest.Mark ? await AroundAsync(moment, cancellation).ConfigureAwait(false) : ChainAt.Damaged(newest, Damage);
        }
        catch (InvalidDataException broken)
        {
            return ChainAt.Damaged(newest, broken.Message);
        }
    }

    private async Task<ChainAt> AroundAsync(double moment, CancellationToken cancellation)
    {
        var number = newest.Mark < moment ? newest.Number : await FindAsync(moment, cancellation).ConfigureAwait(false);
        var head = (await HeadAsync(number, cancellation).ConfigureAwait(false)).Head;
        var before = number > newest.First ? (await HeadAsync(number - 1, cancellation).ConfigureAwait(false)).Head : null;
        var tables = (await HeadAsync(head.SchemaAt >= newest.First ? head.SchemaAt : newest.SchemaAt, cancellation).ConfigureAwait(false)).ReadTables();
        if (before?.SchemaAt >= newest.First)
            tables = ChainAt.TablesAt(moment, tables, (await HeadAsync(before.SchemaAt, cancellation).ConfigureAwait(false)).ReadTables());
        return new ChainAt(newest, head, before, tables);
    }

    /// <summary>The first segment whose mark reaches the moment. A damaged one counts as later, so that it spoils no moment before it.</summary>
    private async Task<long> FindAsync(double moment, CancellationToken cancellation)
    {
        var (low, high) = (newest.Bases.Where(each => each.Time < moment).Select(each => each.Segment).Append(newest.First).Max(), newest.Number);
        while (low < high)
        {
            var middle = (low + high) / 2;
            try
            {
                (low, high) = (await HeadAsync(middle, cancellation).ConfigureAwait(false)).Head.Mark < moment ? (middle + 1, high) : (low, middle);
            }
            catch (InvalidDataException)
            {
                high = middle;
            }
        }

        return low;
    }

    private async Task<Segment> HeadAsync(long number, CancellationToken cancellation)
    {
        if (_heads.TryGetValue(number, out var known)) return known;
        var segment = Segment.Read(await bucket.ReadAsync(ObjectNames.Segment(newest.Chain, number), cancellation).ConfigureAwait(false));
        return _heads[number] = new Segment(segment.Head, segment.Schema.ToArray(), []);
    }
}
