namespace Harper.Core.TransactionLog;

/// <summary>The latest gap in the log of published tables. Only a slot that is beyond it can be decoded on this node.</summary>
/// <param name="Position">For node slots: a position in this log.</param>
/// <param name="Version">For cluster slots: the version of a Raft commit.</param>
internal sealed record DecodingFloor(double Position, double Version)
{
    public static readonly DecodingFloor None = new(0, 0);

    public DecodingFloor RaisedTo(double position, double version) => new(Math.Max(Position, position), Math.Max(Version, version));
}
