using System.Diagnostics;
using System.Runtime.CompilerServices;
using Harper.Actors.Databases;
using Harper.Actors.Membership;
using Harper.Core.Callers;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Positions;
using Harper.Core.Time;

namespace Harper.Actors.Callers;

/// <summary>What a request may have written or seen. The default is nothing.</summary>
/// <param name="Created">A table of <paramref name="Database"/> that the request creates. Tables travel beside the log, so no version stands for them.</param>
internal readonly record struct SessionScope(DatabaseName? Database, bool IsAll = false, TableName? Created = null)
{
    public static readonly SessionScope All = new(null, IsAll: true);
}

/// <summary>What the other members have.</summary>
/// <param name="AreAllUpTo">No member has a change up to this time that the marks do not name.</param>
/// <param name="Silent">Those that have not answered, and may alone have a change that the token has lost.</param>
internal sealed record GatheredMarks(SessionMark[] Marks, double AreAllUpTo, NodeName[] Silent);

/// <summary>Gives out the tokens of <c>X-Harper-Session</c>, and lets a request wait until this node has what its token names.</summary>
/// <param name="issuer">Names this run of the node.</param>
internal sealed class SessionTokens(IDatabaseDirectory databases, MembershipView members, IClock clock, ulong issuer)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>A table may be kept from a node for good, so it does not stay in a token.</summary>
    private const double TableMarkMs = 60_000;

    private const int MostTableMarks = 32;

    private readonly SessionToken _empty = new(issuer, []);
    private readonly ConditionalWeakTable<IDatabaseHandle, StrongBox<Issued>> _issued = [];

    /// <summary>This node has all changes that any member has up to this time.</summary>
    private double _hasAllUpTo;

    /// <summary>Stands in for the marks that a full token has lost.</summary>
    public required Func<SessionToken, CancellationToken, Task<GatheredMarks>> GatherAsync { get; init; }

    /// <summary>Null: the node has no routed tables.</summary>
    public Residency.SpreadTables? Spread { get; init; }

    /// <summary>A database of the node's own, which a request that may read all databases is not taken to have read.</summary>
    public DatabaseName? Hidden { get; init; }

    public SessionScope ScopeOf(OperationFields fields)
    {
        if (fields.Text("table") is not { } table)
        {
            return fields.Text("operation") switch
            {
                "sql" or "get_job" or "restore_conflict" => SessionScope.All,
                "transaction" => new(Named()),
                _ => default,
            };
        }
        return fields.Text("operation") == "create_table" ? new(Named(), Created: new TableName(table)) : ScopeOf(Named(), new TableName(table));

        DatabaseName Named() => new(fields.Text("database") ?? DatabaseName.Data.Value);
    }

    /// <summary>Relationships may lead into other databases.</summary>
    public SessionScope ScopeOf(DatabaseName database, TableName table) =>
        databases.Find(database)?.Engine.Catalog.Find(table) is { Derived.Items.IsEmpty: false } ? SessionScope.All : new(database);

    /// <summary>The token for an answer whose records have been read or written.</summary>
    /// <param name="brought">The request's token, which this node has met.</param>
    public SessionToken Issue(SessionToken? brought, in SessionScope scope)
    {
        var token = _empty;
        if (scope.IsAll)
        {
            foreach (var database in databases.All)
                if (database.Name != Hidden) token = token == _empty ? Of(database) : token.With(Of(database).Marks);
        }
        else if (scope.Database is { } name && databases.Find(name) is { } database)
        {
            token = Of(database);
            if (scope.Created is { } created && Replicates(name) && database.Engine.Catalog.Find(created) is { Replicate: not false })
                token = token.With([new SessionMark(SessionMark.KeyOf(name, created), -clock.NowMs)]);
        }
        if (brought is null) return token;

        // A token that has lost marks must stay full, so new tables must not fill one that has not.
        var marks = scope.Created is null || brought.IsFull ? brought.Marks
            : [.. brought.Marks.Except(brought.Marks.Where(mark => mark.IsTable).OrderByDescending(mark => mark.Time).Skip(MostTableMarks))];
        foreach (ref readonly var mark in marks.AsSpan())
            if (brought.IsFull || !IsVoid(mark)) token = token.With(new ReadOnlySpan<SessionMark>(in mark));
        return token;
    }

    /// <summary>Null: the request can read no routed table.</summary>
    public SessionReads? ReadsOf(SessionToken? brought, in SessionScope scope)
    {
        var reads = scope.Database is { } name ? SessionReads.OfRequest(databases.Find(name)?.Engine.Catalog, brought) : null;
        foreach (var database in scope.IsAll ? databases.All : [])
            reads ??= SessionReads.OfRequest(database.Engine.Catalog, brought);

        // What this node has stands in for the marks that a full token has lost.
        return reads is not null && brought is { IsFull: true } ? new(brought.WithLost(Lost())) : reads;

        IEnumerable<SessionMark> Lost() => databases.All.SelectMany(database => Of(database).Marks);
    }

    /// <summary>The token with what holders have shown. Only members are named: the last changes of a node that has left may never reach every node.</summary>
    public SessionToken With(SessionToken token, SessionReads reads) => token.With(reads.Marks((database, origin) =>
        members.Current.Plan.Find(origin) is not null && databases.Find(database)?.Engine.Positions.Cursors.ContainsKey(origin) == false));

    public bool IsMet(SessionToken token) => token.Issuer == _empty.Issuer || (!MayLackLost(token) && Lacking(token, out _) is null);

    /// <returns>Null: this node has what the token names. Otherwise the refusal, which says what it lacks.</returns>
    public async Task<OperationError?> WaitAsync(SessionToken token, CancellationToken cancellation)
    {
        if (!MayLackLost(token)) return await WaitForMarksAsync(token, cancellation).ConfigureAwait(false);
        var gathered = await GatherAsync(token, cancellation).ConfigureAwait(false);
        if (gathered.Silent is [var silent, ..])
            return Refusal($"The session has seen more than its token can name, and {silent} does not say what this node may lack");
        if (await WaitForMarksAsync(token.WithLost(gathered.Marks), cancellation).ConfigureAwait(false) is { } refusal) return refusal;
        Volatile.Write(ref _hasAllUpTo, Math.Max(Volatile.Read(ref _hasAllUpTo), Math.Min(gathered.AreAllUpTo, token.LostUpTo)));
        return null;
    }

    private static OperationError Refusal(string reason) =>
        new(503, $"{reason}, so nothing was done: try again or at another node, or send the request without X-Harper-Session to use what is here")
        {
            RetryAfterSeconds = 1,
        };

    private bool MayLackLost(SessionToken token) => token.IsFull && token.LostUpTo > Volatile.Read(ref _hasAllUpTo);

    private async Task<OperationError?> WaitForMarksAsync(SessionToken token, CancellationToken cancellation)
    {
        for (var started = Stopwatch.GetTimestamp(); ;)
        {
            // A database that is opened or dropped changes what is waited for.
            var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            databases.Changed += OnChanged;
            try
            {
                if (Lacking(token, out var database) is not { } mark) return null;
                var left = Patience - Stopwatch.GetElapsedTime(started);
                if (left.TotalMilliseconds < 1) return Refusal(mark, database);
                if (database is not null && Spread is not null) Routing.LateVersions.AskFor(Spread, database, mark);
                var waiting = database?.WaitUntilAsync(() => Has(database, mark), left, cancellation).AsTask() ?? Task.Delay(left, cancellation);
                await Task.WhenAny(waiting, changed.Task).ConfigureAwait(false);
                cancellation.ThrowIfCancellationRequested();
            }
            finally
            {
                databases.Changed -= OnChanged;
            }

            void OnChanged(DatabaseName name, IDatabaseHandle? opened) => changed.TrySetResult();
        }
    }

    private SessionToken Of(IDatabaseHandle database) => database.Passed is { IsEmpty: false } passed
        ? Stored(database).With([.. passed.Recent.Select(stamp => new SessionMark(SessionMark.KeyOf(database.Name, stamp.Origin), stamp.Version))])
        : Stored(database);

    private SessionToken Stored(IDatabaseHandle database)
    {
        if (!Replicates(database.Name)) return _empty;
        var (positions, kept) = (database.Engine.Readable, _issued.GetOrCreateValue(database));
        if (kept.Value is { } last && ReferenceEquals(last.Positions, positions)) return last.Token;
        return (kept.Value = new Issued(positions, SessionToken.Of(_empty.Issuer, database.Name, positions))).Token;
    }

    private bool Replicates(DatabaseName database) => !database.IsSystem && members.Settings.Databases.Includes(database);

    private SessionMark? Lacking(SessionToken token, out IDatabaseHandle? database)
    {
        var all = databases.All;
        foreach (var mark in token.Marks)
        {
            database = all.FirstOrDefault(one => SessionMark.Hash(one.Name.Value) == mark.Database);
            if (IsVoid(mark) || members.Settings.Databases.Listed?.Any(name => SessionMark.Hash(name.Value) == mark.Database) == false) continue;
            if (database is null || !Has(database, mark)) return mark;
        }
        database = null;
        return null;
    }

    private bool Has(IDatabaseHandle database, SessionMark mark)
    {
        if (mark.IsTable)
            return database.Engine.Catalog is var catalog
                && catalog.Tables.Keys.Concat(catalog.Dropped.Keys).Any(table => SessionMark.KeyOf(database.Name, table) == mark.Key);
        var (positions, self) = (database.Engine.Positions, members.Settings.Self);
        if (SessionMark.KeyOf(database.Name, self) == mark.Key)
        {
            // A node without peers has nobody from whom its own changes could come back.
            if (members.Of(database.Name) is []) return true;
            if (PeerMarks.AwaitsOwnWrite(positions, self, mark.Version)) return false;
        }

        foreach (var (origin, version) in positions.VisibleVector)
            if (version >= mark.Version && SessionMark.KeyOf(database.Name, origin) == mark.Key) return true;
        return false;
    }

    private bool IsVoid(in SessionMark mark)
    {
        if (mark.IsTable && clock.NowMs - mark.Time > TableMarkMs) return true;
        foreach (var (name, time) in databases.Dropped)
            if (mark.Time <= time && SessionMark.Hash(name.Value) == mark.Database) return true;
        return false;
    }

    /// <summary>The database is not named, because the caller's role may not see it.</summary>
    private OperationError Refusal(SessionMark mark, IDatabaseHandle? database)
    {
        var origin = members.Current.Records.All.Select(record => record.Name.Value).FirstOrDefault(name => SessionMark.Hash(name) == (uint)mark.Key);
        var lacking = database is null ? "a database" : mark.IsTable ? "a new table" : origin is null ? "changes" : $"changes of the node {origin}";
        return Refusal($"This node lacks {lacking} that the session has written or seen, and has waited {Patience.TotalSeconds:0} s");
    }

    private sealed record Issued(ReplicationPositions Positions, SessionToken Token);
}
