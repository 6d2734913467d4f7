using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Harper.Client;

/// <summary>Remembers how far a subscriber has come, and carries it from one connection to the next.</summary>
internal sealed class Subscription<T>(TableBinding table, string? place) where T : class
{
    private const int FirstPauseMs = 50, LongestPauseMs = 2000;

    /// <summary>Runs from the loss of a connection until a node names a place again.</summary>
    private readonly Stopwatch _cut = new();

    private string? _place = place;
    private bool _hasBegun;
    private bool _isHalfLoaded;
    private HarperException? _failure;

    public static async IAsyncEnumerable<Change<T>> ReadAsync(
        TableBinding table, ReadOnlyMemory<byte> search, string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var subscription = new Subscription<T>(table, after);
        while (true)
        {
            var events = table.Client.Connection.SubscribeAsync(search, subscription._place, cancellation).GetAsyncEnumerator(cancellation);
            await using (events.ConfigureAwait(false))
                while (await subscription.TryMoveAsync(events).ConfigureAwait(false))
                    foreach (var change in subscription.Take(events.Current)) yield return change;
            await subscription.PauseAsync(cancellation).ConfigureAwait(false);
            if (subscription._isHalfLoaded) yield return subscription.Reset();
        }
    }

    /// <summary>A subscription that never began fails at once, as a search would.</summary>
    private async ValueTask<bool> TryMoveAsync(IAsyncEnumerator<RawEvent> events)
    {
        try
        {
            return await events.MoveNextAsync().ConfigureAwait(false);
        }
        catch (HarperException failure) when (failure.IsTransient && _hasBegun)
        {
            _failure = failure;
            return false;
        }
    }

    private IEnumerable<Change<T>> Take(RawEvent happened)
    {
        _hasBegun = true;
        if (!happened.Json.IsEmpty) yield return ChangeOf(happened);
        if (happened.Place is null) yield break;
        if (_place is null) yield return new Change<T>(ChangeKind.Loaded, Place: happened.Place);
        (_place, _isHalfLoaded, _failure) = (happened.Place, false, null);
        _cut.Reset();
    }

    private Change<T> ChangeOf(RawEvent happened)
    {
        using var document = JsonDocument.Parse(happened.Json);
        var body = document.RootElement;
        if (body.GetProperty("type").ValueEquals("reset")) return Reset();
        _isHalfLoaded = _place is null;
        var record = body.TryGetProperty("value", out var value) ? value.Deserialize(table.Client.Json.Info<T>()) : null;
        return new Change<T>(record is null ? ChangeKind.Delete : ChangeKind.Put, table.KeyOf(body.GetProperty("id")), record, _isHalfLoaded ? null : happened.Place);
    }

    private Change<T> Reset()
    {
        (_place, _isHalfLoaded) = (null, false);
        return new Change<T>(ChangeKind.Reset);
    }

    private Task PauseAsync(CancellationToken cancellation)
    {
        _cut.Start();
        if (_cut.Elapsed <= table.Client.Options.ResumeTimeout) return Task.Delay((int)Math.Clamp(_cut.ElapsedMilliseconds, FirstPauseMs, LongestPauseMs), cancellation);
        var reason = _failure?.Message ?? "The node ended it";
        throw new HarperException(HarperException.NoAnswer, $"The subscription to {table} could not go on for {_cut.Elapsed.TotalSeconds:0} s. {reason}", _failure);
    }
}
