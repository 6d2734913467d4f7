using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Operations;
using Harper.Core.Reading;
using Harper.Core.Storage;

namespace Harper.Actors.Tables;

/// <summary>Makes the surveys that the large tables of one database lack, beside the requests. The tables take turns, in short steps on one thread.</summary>
internal sealed class SurveysAside(IDatabaseHandle database)
{
    /// <summary>Each step has a view of its own, because a database that closes waits for its views.</summary>
    private const int RowsOfStep = 4096;

    private readonly Lock _lock = new();
    private readonly List<TableName> _waiting = [];
    private Task? _running;

    public void Ask(TableName table)
    {
        lock (_lock)
        {
            if (!_waiting.Contains(table)) _waiting.Add(table);
            if (_running is { IsCompleted: false }) return;

            // The work outlives the request, and must not keep what the request has in its context.
            using (ExecutionContext.SuppressFlow()) _running = Task.Run(RunAsync);
        }
    }

    private async Task RunAsync()
    {
        while (Next() is { } table)
        {
            if (Step(table) is not { } read) continue;

            // No row is read while a commit is on its way, or while a statement has the survey.
            if (read == 0 && database.RefusesWrites is not null) continue;
            Ask(table);
            await (read == 0 ? Task.Delay(1) : Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
    }

    private TableName? Next()
    {
        lock (_lock)
        {
            if (_waiting is not [var first, ..])
            {
                _running = null;
                return null;
            }

            _waiting.RemoveAt(0);
            return first;
        }
    }

    /// <inheritdoc cref="TableSurveys.GoOn"/>
    private int? Step(TableName name)
    {
        try
        {
            using var view = database.OpenView();
            if (view.Catalog.Find(name) is not { } table || view.StoreOf(table) is not { State.Surveys: var surveys } store) return null;
            if (TableSurveys.AreKept(store.Rows)) surveys.BeginUsual(table);
            if (surveys.GoOn(store, RowsOfStep) is { } read) return read;

            // Any commit stores what was learnt. A full disk would take this one from its reserve, so there it is left to the next.
            if (surveys.HasNews && database.RefusesWrites is null) _ = database.CommitAsync(new CommitRequest.Positions([]));
        }
        catch (Exception failure) when (failure is OperationError or StoreException or InvalidDataException)
        {
            // The database closes, or a request will come to the same rows and report what is wrong with them.
        }

        return null;
    }
}
