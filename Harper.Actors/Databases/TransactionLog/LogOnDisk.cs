using Harper.Actors.Databases;
using Harper.Core.Storage;

namespace Harper.Actors.TransactionLog;

/// <summary>The files of a log whose size follows its disk.</summary>
internal sealed record LogOnDisk(DiskRoom Room, IOrderedStore Store)
{
    /// <summary>A trim only marks entries as deleted. Freeing their files takes seconds, which no shared thread can spare.</summary>
    public Task ReclaimAsync() =>
        Task.Factory.StartNew(() => Store.ReclaimFront(Family.Log), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
