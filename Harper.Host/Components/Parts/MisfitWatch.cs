using System.Text.Json;
using Harper.Actors.Databases;
using Harper.Actors.Operations.Status;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;

namespace Harper.Host.Components.Parts;

/// <summary>
/// Raises an alarm for each attribute that still has values from before a deployment changed its type. A row of the node's status names these attributes
/// for the next start. Nothing runs while there are none.
/// </summary>
internal sealed class MisfitWatch(IDatabaseDirectory databases) : IAsyncDisposable
{
    private const string StatusId = "misfits";

    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(1), BetweenSteps = TimeSpan.FromMilliseconds(20);

    private readonly NodeStatus _status = new(databases);
    private readonly SemaphoreSlim _turn = new(1);
    private readonly CancellationTokenSource _stopping = new();
    private readonly Dictionary<Place, (bool IsFound, RecordKey? Passed)> _watched = [];
    private volatile Place[] _found = [];
    private Task? _watching;

    public IEnumerable<string> Alarms() => _found.Select(place =>
        $"{place.Database}.{place.Table}.{place.Attribute} has values of a former type, which searches and rules can miss and sorts misplace: update them");

    /// <summary>Goes on with the attributes that were watched when the node stopped.</summary>
    public Task ResumeAsync() =>
        _status.Read(StatusId) is { } kept ? AddAsync(JsonSerializer.Deserialize<Place[]>(kept)!.Select(place => (place, false))) : Task.CompletedTask;

    /// <param name="attributes">With each, whether such a value was seen already.</param>
    public Task WatchAsync(DatabaseName database, TableName table, Dictionary<string, bool> attributes) =>
        attributes.Count == 0 ? Task.CompletedTask : AddAsync(attributes.Select(one => (new Place(database.Value, table.Value, one.Key), one.Value)));

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        if (_watching is { } watching) await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
        _turn.Dispose();
    }

    private async Task AddAsync(IEnumerable<(Place Place, bool IsFound)> places)
    {
        await _turn.WaitAsync(_stopping.Token).ConfigureAwait(false);
        try
        {
            foreach (var (place, isFound) in places) _watched[place] = (isFound, null);
            await ShowAsync().ConfigureAwait(false);
            if (_watching is not { IsCompleted: false }) _watching = Task.Run(FollowAsync);
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task FollowAsync()
    {
        for (var pause = TimeSpan.Zero; ;)
        {
            await Task.Delay(pause, _stopping.Token).ConfigureAwait(false);
            await _turn.WaitAsync(_stopping.Token).ConfigureAwait(false);
            try
            {
                pause = _watched.Keys.ToList().ConvertAll(Step).Contains(null) ? BetweenSteps : Rest;
                if (!await ShowAsync().ConfigureAwait(false) || _watched.Count > 0) continue;
                _watching = null;
                return;
            }
            catch (Exception failure) when (failure is OperationError or ObjectDisposedException)
            {
                // A database is being dropped or restored, and the next round finds what has become of it.
                pause = Rest;
            }
            finally
            {
                _turn.Release();
            }
        }
    }

    /// <summary>The look stays before the first such value, so that it reads one record until that is updated.</summary>
    private bool? Step(Place place)
    {
        var (isFound, passed) = _watched[place];
        using var view = databases.Find(new DatabaseName(place.Database))?.OpenView();
        var verdict = view?.Catalog.Find(new TableName(place.Table)) is { } table ? SchemaFit.HasMisfit(view, table, place.Attribute, ref passed) : false;
        if (verdict == false) _watched.Remove(place);
        else _watched[place] = (verdict ?? isFound, passed);
        return verdict;
    }

    /// <summary>False: the row could not be written, which the next round tries again.</summary>
    private async Task<bool> ShowAsync()
    {
        _found = [.. _watched.Where(one => one.Value.IsFound).Select(one => one.Key)];
        var text = _watched.Count == 0 ? null : JsonSerializer.Serialize(_watched.Keys);
        try
        {
            if (text != _status.Read(StatusId))
                await (text is null ? _status.ClearAsync(StatusId, null) : _status.SetAsync(StatusId, text, null)).ConfigureAwait(false);
            return true;
        }
        catch (OperationError)
        {
            return false;
        }
    }

    private sealed record Place(string Database, string Table, string Attribute);
}
