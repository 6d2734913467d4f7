namespace Harper.Client;

public enum ChangeKind
{
    /// <summary>The record is new to the subscriber, or has changed.</summary>
    Put,

    /// <summary>The record was deleted, or the search does not find it any more. After a lost connection the subscriber may never have had it.</summary>
    Delete,

    /// <summary>All records that were there at the beginning have been sent.</summary>
    Loaded,

    /// <summary>The subscription cannot go on where it was. Forget what it has sent: all records follow once more.</summary>
    Reset,
}

/// <summary>An event of a subscription.</summary>
/// <param name="Key">For a put or a delete: the record's key, of the type of its property.</param>
/// <param name="Record">For a put: the whole record.</param>
/// <param name="Place">A later subscription can go on after this event, at any node. Null before <see cref="ChangeKind.Loaded"/>.</param>
public sealed record Change<T>(ChangeKind Kind, object? Key = null, T? Record = null, string? Place = null) where T : class;
