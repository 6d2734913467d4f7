using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Harper.Client;

/// <summary>Remembers how far a subscriber has come, and carries it from one connection to the next.</summary>
internal sealed class Subscription<T>(TableBinding table, string? place) where T : class
{
    private string? _place = place;
    private bool _hasBegun;
    private bool _isHalfLoaded;

    /// <summary>A subscription that never began fails at once, as a search would.</summary>
    public static async IAsyncEnumerable<Change<T>> ReadAsync(
        TableBinding table, ReadOnlyMemory<byte> search, string? after, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var subscription = new Subscription<T>(table, after);
        var connections = new Reconnecting($"The subscription to {table}", table.Client.Options.ResumeTimeout);
        while (true)
        {
            var events = table.Client.Connection.SubscribeAsync(search, subscription._place, cancellation).GetAsyncEnumerator(cancellation);
            await using (events.ConfigureAwait(false))
                while (await connections.TryMoveAsync(events, mayFail: subscription._hasBegun).ConfigureAwait(false))
                    foreach (var change in subscription.Take(events.Current)) yield return change;
            await connections.PauseAsync(cancellation).ConfigureAwait(false);
            if (subscription._isHalfLoaded) yield return subscription.Reset();
        }
    }

    private IEnumerable<Change<T>> Take(RawEvent happened)
    {
        _hasBegun = true;
        if (!happened.Json.IsEmpty) yield return ChangeOf(happened);
        if (happened.Place is null) yield break;
        if (_place is null) yield return new Change<T>(ChangeKind.Loaded, Place: happened.Place);
        (_place, _isHalfLoaded) = (happened.Place, false);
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
}
