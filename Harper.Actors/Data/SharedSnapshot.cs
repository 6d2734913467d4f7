using Harper.Actors.Databases;
using Harper.Core.Identity;
using Harper.Core.Reading;

namespace Harper.Actors.Data;

/// <summary>The databases as of one moment, for several sessions that are used one at a time. It ends when all who share it have disposed it.</summary>
internal sealed class SharedSnapshot : IDisposable
{
    private readonly Dictionary<DatabaseName, IReadView> _views = [];
    private int _sharers = 1;

    /// <summary>Other databases are read as of their first use.</summary>
    public SharedSnapshot(IEnumerable<IDatabaseHandle> databases)
    {
        try
        {
            foreach (var database in databases) ViewOf(database);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public SharedSnapshot Share()
    {
        Interlocked.Increment(ref _sharers);
        return this;
    }

    public IReadView ViewOf(IDatabaseHandle database) => _views.GetValueOrDefault(database.Name) ?? (_views[database.Name] = database.OpenClientView());

    /// <summary>Takes over a view of an earlier moment. Nothing may have been read yet.</summary>
    public void Replace(IReadView view)
    {
        _views.GetValueOrDefault(view.Catalog.Database)?.Dispose();
        _views[view.Catalog.Database] = view;
    }

    public void Dispose()
    {
        if (Interlocked.Decrement(ref _sharers) > 0) return;
        foreach (var view in _views.Values) view.Dispose();
    }
}
