using System.Collections.Immutable;

namespace Harper.Core.Buckets;

/// <summary>
/// What each segment says about its node. The newest head is all that the writer needs to go on, and all that a reader needs to find the rest.
/// </summary>
/// <param name="Chain">The id of the chain, with which the names of its objects begin.</param>
internal sealed record ChainHead(string Chain, string Node, double Began)
{
    /// <inheritdoc cref="NewIdentity.EraOf"/>
    public string Era { get; init; } = "";

    /// <summary>Segments are numbered from 1, without gaps.</summary>
    public long Number { get; init; }

    /// <summary>The segments up to this one hold every write that the node took up to this time.</summary>
    public double Mark { get; init; }

    /// <summary>The oldest segment that is kept.</summary>
    public long First { get; init; } = 1;

    /// <summary>The last segment with the definitions of the tables.</summary>
    public long SchemaAt { get; init; }

    public int? Shard { get; init; }

    public ImmutableDictionary<string, DatabaseHead> Databases { get; init; } = [];

    /// <summary>The databases that were dropped since the segment before, with the time.</summary>
    public ImmutableDictionary<string, double> Dropped { get; init; } = [];

    /// <summary>Oldest first.</summary>
    public ImmutableList<ChainBase> Bases { get; init; } = [];

    public ImmutableDictionary<string, ChainPeer> Peers { get; init; } = [];

    /// <summary>The nodes that were removed from the cluster.</summary>
    public ImmutableHashSet<string> Removed { get; init; } = [];

    /// <summary>The other chains of the cluster, also those that have ended.</summary>
    public ImmutableHashSet<string> Known { get; init; } = [];

    /// <summary>The <see cref="Schema.UsedKeys"/> of the node so far, which a restore of an earlier moment must not give again; null: none.</summary>
    public string? UsedKeys { get; init; }

    /// <summary>A base whose run ends while it is written enters the head as one that has ended.</summary>
    public bool Has(ChainBase taken) => Bases.Exists(each => each with { Ended = null } == taken);
}

/// <param name="Chain">Null: the member writes none.</param>
/// <param name="IsElsewhere">It writes to another bucket.</param>
internal sealed record ChainPeer(string? Chain, bool IsElsewhere, bool IsAway);

/// <param name="Run">Changes with each gap. Empty: nothing of the database is written.</param>
/// <param name="Since">The last mark before this run.</param>
/// <param name="Position">How far the segments have the log.</param>
/// <param name="Journal">How far they have the journal.</param>
internal sealed record DatabaseHead(Guid Run, double Since, double Position, long Journal)
{
    /// <summary>Why nothing is written.</summary>
    public string? Obstacle { get; init; }

    /// <summary>The size of all changes of the run.</summary>
    public long Bytes { get; init; }

    public ImmutableDictionary<string, double> Through { get; init; } = [];

    public double SettledTo { get; init; }

    /// <summary>The other nodes that have the database.</summary>
    public ImmutableHashSet<string> Members { get; init; } = [];

    /// <summary>No direction, filter or unfinished copy keeps from the node what its vector covers.</summary>
    public bool IsWhole { get; init; }

    /// <summary>Some changes come in no order, so the vector does not tell all that the node has.</summary>
    public bool HasOriginals { get; init; }
}

/// <summary>An archive of one database, or of the applications.</summary>
/// <param name="Time">It holds nothing later.</param>
/// <param name="Segment">The first segment that may hold what follows it.</param>
/// <param name="RunBytes">The size of the run when the base was begun.</param>
internal sealed record ChainBase(string Database, Guid Run, double Time, long Segment, long RunBytes, Bundle Bundle)
{
    /// <summary>Stands in the place of a database's name, which has no slash.</summary>
    public const string Applications = "/applications";

    /// <summary>No version in the base is above this vector.</summary>
    public ImmutableDictionary<string, double> Through { get; init; } = [];

    /// <summary>When its archive was made, which a later base of an unchanged database uses again.</summary>
    public double Saved { get; init; }

    /// <summary>The last mark before its run.</summary>
    public double Since { get; init; }

    /// <summary>When its run ended; null: it goes on.</summary>
    public double? Ended { get; init; }
}

/// <summary>Bytes of any length, in numbered objects.</summary>
internal sealed record Bundle(string Name, int Parts, long Bytes);
