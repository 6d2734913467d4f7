namespace Harper.Actors.Dispatch;

internal static class Pauses
{
    /// <summary>For short delays. A cancelled <c>Task.Delay</c> always continues on the thread pool, where the simulator cannot schedule it.</summary>
    public static Task PauseAsync(this TimeProvider time, TimeSpan delay, CancellationToken cancellation) =>
        Task.Delay(delay, time, CancellationToken.None).WaitAsync(cancellation);
}
