using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Schema;
using Harper.Core.Transactions;

namespace Harper.Actors.Commit;

/// <summary>Says why a database takes no writes at the moment, although it can be read. Safe for any thread.</summary>
/// <param name="room">The room on the database's disk. Null for <c>system</c>, which is written to even on a full disk: its writes are small, and needed to
/// report the problem.</param>
internal sealed class WriteRefusal(DiskRoom? room)
{
    private volatile string? _failure;

    /// <summary>Why the store itself cannot write; null when it can.</summary>
    public string? Failure
    {
        get => _failure;
        set => _failure = value;
    }

    /// <summary>Why writes are refused; null when they are taken.</summary>
    public string? Reason => _failure ?? room?.Refusal;

    /// <summary>
    /// On a full disk, requests that free room and updates of positions (a few bytes) are still taken. When the store cannot write, every request is refused.
    /// </summary>
    public bool Refuses(CommitRequest request) => _failure is not null || (room?.Refusal is not null && request switch
    {
        CommitRequest.Local local => local.Writes.Any(write => write.Mode != WriteMode.Delete),
        CommitRequest.Draft or IndexBuilds.Slice or UniqueValidation.Slice => true,
        CommitRequest.Schema schema => schema.Edits.Any(edit => edit is not (SchemaEdit.DropTable or SchemaEdit.EmptyDatabase)),
        CommitRequest.FillValues fill => fill.Rows.Length > 0,
        CommitRequest.CopyChunk chunk => chunk.Changes.Length > 0,
        CommitRequest.Remote or CommitRequest.MergeRows or CommitRequest.Quarantine or CommitRequest.Held or CommitRequest.HeldBlob or CommitRequest.LooseBlob => true,
        _ => false,
    });
}
