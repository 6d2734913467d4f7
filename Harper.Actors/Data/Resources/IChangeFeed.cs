using Harper.Core.Messages;
using Harper.Core.Rest;

namespace Harper.Actors.Resources;

/// <summary>The changes and messages that one subscriber has not seen, with its place among them.</summary>
internal interface IChangeFeed : IDisposable
{
    EventId Seen { get; }

    /// <summary>Every entry after it is new to the reader, also one that was logged out of its origin's order.</summary>
    double Position { get; }

    /// <summary>How far the reader has got among the messages.</summary>
    LogPlace Place { get; }

    /// <summary>For an id; null: no message has come out of order, and none is to be expected.</summary>
    LooseMarks? Loose { get; }

    /// <summary>The bytes of the log that are held for their changes.</summary>
    long Bytes { get; }

    bool HasWaiting { get; }

    /// <summary>False: a trim or a copy has left the log without changes that the reader lacks.</summary>
    bool IsWhole();

    /// <summary>The next change of the stretch that concerns the reader. From now on it counts as seen.</summary>
    FedChange? Next();
}
