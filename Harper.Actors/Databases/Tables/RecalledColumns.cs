using Harper.Actors.Databases;
using Harper.Actors.Platforms;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Storage;
using Harper.Core.Values;

namespace Harper.Actors.Data;

/// <summary>
/// Notes in a file which columns are in memory, and scans them again after a start, beside the requests. The file has no values, so one that is old, damaged
/// or missing costs only time.
/// </summary>
internal sealed class RecalledColumns(string file, ColumnRoom room, IDatabaseDirectory databases, TimeProvider time)
{
    /// <summary>A database that closes waits for its views, and blocks from an old view are not kept where rows have changed.</summary>
    private const int BlocksOfView = 32;

    private static readonly TimeSpan PauseAfterNoting = TimeSpan.FromMilliseconds(100);

    private HashSet<ColumnName> _noted = [];

    /// <summary>Set from the start, because a note before the end of the recall would lack the columns that still wait.</summary>
    private int _isBusy = 1;
    private int _hasNews;

    public async Task RecallAsync()
    {
        try
        {
            if (!File.Exists(file)) return;
            _noted = [.. (await File.ReadAllLinesAsync(file).ConfigureAwait(false)).Select(ColumnName.Parse).OfType<ColumnName>()];

            // This turn comes before those of requests, so it takes no room from them.
            var turn = room.NextTurn();
            foreach (var database in databases.All)
                foreach (var table in database.Engine.Catalog.Tables.Values) await ScanAsync(database, table, turn).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or OperationError or StoreException or ValueFormatException)
        {
            // The node stops, or a request will come to the same rows and report what is wrong with them.
        }
        finally
        {
            Volatile.Write(ref _isBusy, 0);
        }

        await WriteNewsAsync().ConfigureAwait(false);
    }

    /// <summary>Called when columns may have come or gone.</summary>
    public Task NoteAsync()
    {
        Interlocked.Exchange(ref _hasNews, 1);
        return WriteNewsAsync();
    }

    private async Task ScanAsync(IDatabaseHandle database, TableDefinition table, long turn)
    {
        var attributes = ColumnName.Among(_noted, table);
        for (byte[]? place = []; place is not null && attributes.Length > 0;)
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            using var view = database.OpenView();
            if (view.Catalog.Find(table.Name) is not { } now || now.Id != table.Id || view.StoreOf(now) is not { AllRows: var all } store) return;
            if (ReadRules.Of(store.Table).Columns(store.Table, attributes) is not { } scanned) return;
            if (place is []) TableSample.Of(store);
            using var scan = new ColumnScan(store, all with { From = [.. all.From, .. place] }, scanned, room, turn);
            while (!scan.IsOutOfRoom && scan.Stored < BlocksOfView && scan.Next() is not null)
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            place = scan.IsOutOfRoom ? null : scan.Place;
        }
    }

    private async Task WriteNewsAsync()
    {
        while (Volatile.Read(ref _hasNews) == 1 && Interlocked.Exchange(ref _isBusy, 1) == 0)
        {
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            Interlocked.Exchange(ref _hasNews, 0);

            // A node that has closed its databases no longer owns its folder.
            if (room.Names() is var names && !names.SetEquals(_noted) && databases.All.Count > 0) await WriteAsync(names).ConfigureAwait(false);
            await Task.Delay(PauseAfterNoting, time).ConfigureAwait(false);
            Interlocked.Exchange(ref _isBusy, 0);
        }
    }

    private async Task WriteAsync(HashSet<ColumnName> names)
    {
        try
        {
            await File.WriteAllLinesAsync(file + ".new", names.Select(name => name.ToString())).ConfigureAwait(false);
            Platform.Current.ReplaceFile(file + ".new", file);
            _noted = names;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The databases report a disk that is full, and the next news tries again.
        }
    }
}
