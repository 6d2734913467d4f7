using Harper.Actors.Operations.Permissions;
using Harper.Actors.Operations.Prepared;
using Harper.Core.Operations.Manual;
using Harper.Core.Permissions;

namespace Harper.Actors.Operations;

/// <summary>Who may call an operation.</summary>
public enum OperationAccess
{
    /// <summary>Any user whose role allows what <see cref="OperationEntry.Demand"/> returns. Without a demand, only super_users.</summary>
    User,
    SuperUser,

    /// <summary>Only a peer that was identified as a node, for operations such as add_node_back, or a super_user.</summary>
    Node,

    /// <summary>Every user that has logged in, for operations such as user_info and get_job.</summary>
    Anyone,

    /// <summary>Also callers that have not logged in, because the operation checks credentials itself (login). Never nodes.</summary>
    Open,
}

/// <summary>One row of the catalogue of operations: a name, who may call it, and the function that parses the arguments and runs the operation.</summary>
public sealed record OperationEntry(
    string Name, OperationAccess Access, Func<OperationCall, CancellationToken, ValueTask<OperationAnswer>> Run)
{
    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>True: <c>replicated: true</c> forwards the operation to every other node (R-NRP-09, R-MGT-03).</summary>
    public bool Forwardable { get; init; }

    /// <summary>The handler carries out <c>replicated: true</c> itself.</summary>
    internal bool ReadsReplicated { get; init; }

    /// <summary>The operation speaks as a member of the cluster, so it waits while the node joins at its start.</summary>
    internal bool NeedsCluster { get; init; }

    /// <summary>Other nodes may call the operation, to join its rows with their own.</summary>
    public bool IsGathered { get; init; }

    /// <summary>Says what a call needs from its caller's role. It parses the same arguments as the handler, and throws what their parser throws.</summary>
    public Func<OperationCall, AccessDemand>? Demand { get; init; }

    /// <summary>Prepares a call that the caller's role allows; gives null if this one cannot be prepared.</summary>
    internal Func<OperationCall, PreparedOperation?>? Prepare { get; init; }

    /// <summary>Its fields and an example. A spec demands a page for every row.</summary>
    internal OperationPage? Page => OperationManual.Find(Name);

    /// <summary>The operation's name in the original's messages.</summary>
    public string Function { get; } = OriginalFunctions.Of(Name);

    /// <summary>The longest time that the handler may take before the call is cancelled; null: the dispatcher's deadline.</summary>
    public TimeSpan? Deadline { get; init; }

    public static OperationEntry Of<TArguments>(
        string name, OperationAccess access, Func<OperationCall, TArguments> parse,
        Func<TArguments, OperationCall, CancellationToken, ValueTask<OperationAnswer>> handle) =>
        new(name, access, (call, cancellation) => handle(parse(call), call, cancellation));

    /// <summary>Creates the row of an operation on data or schema, which a role may allow.</summary>
    public static OperationEntry OfRole<TArguments>(
        string name, Func<OperationCall, TArguments> parse, Func<TArguments, AccessDemand> demand,
        Func<TArguments, OperationCall, CancellationToken, ValueTask<OperationAnswer>> handle) =>
        Of(name, OperationAccess.User, parse, handle) with { Demand = call => demand(parse(call)) };
}

/// <summary>Operations that belong together and share what they need. Each family is a class, and each operation a row.</summary>
public interface IOperationFamily
{
    IEnumerable<OperationEntry> Entries { get; }
}
