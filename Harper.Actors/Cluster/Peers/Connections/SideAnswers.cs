using Harper.Actors.Transport;
using Harper.Core.Wire.Control;

namespace Harper.Actors.Peers;

/// <summary>Answers the questions of one socket side by side, so that a slow one does not hold up the others.</summary>
internal sealed class SideAnswers(IPeerSocket socket, int mostAtOnce)
{
    private readonly List<Task> _running = [];

    public bool IsFull
    {
        get
        {
            _running.RemoveAll(task => task.IsCompleted);
            return _running.Count >= mostAtOnce;
        }
    }

    public Task WaitForRoomAsync() => IsFull ? Task.WhenAny(_running) : Task.CompletedTask;

    /// <param name="answer">Puts its failures into the frame.</param>
    public void Start(Func<Task<ControlFrame>> answer, CancellationToken ended) => _running.Add(Task.Run(async () =>
    {
        try
        {
            await socket.SendAsync(ControlFrameCodec.Encode(await answer().ConfigureAwait(false)), ended).ConfigureAwait(false);
        }
        catch (PeerTransportException)
        {
            // The reader of the socket reports how it ended.
        }
    }, ended));
}
