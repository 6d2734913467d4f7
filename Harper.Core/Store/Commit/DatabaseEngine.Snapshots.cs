using System.Collections.Immutable;
using Harper.Core.Storage;
using Harper.Core.Storage.Layout;
using Harper.Core.TransactionLog;

namespace Harper.Core.Commit;

// Lets a snapshot replace the content of the store while the database stays open (ADR 51).
public sealed partial class DatabaseEngine
{
    /// <summary>Odd while the content is being replaced. A reader without a view uses it to detect that it has read new data with old IDs.</summary>
    private volatile int _generation;

    internal DatabaseState State => _state;

    /// <summary>The definitions as of a commit that is no older than any which the log has shown.</summary>
    internal StoredTable[] ReadStoredTables()
    {
        lock (_changing) return [.. _tables];
    }

    /// <summary>Only the writer may call this.</summary>
    /// <param name="tryReplace">Replaces the content, or returns false and changes nothing.</param>
    internal bool TryReplaceStore(Func<bool> tryReplace, ImmutableDictionary<Guid, Guid> successors)
    {
        if (_failed is not null) return false;
        using var changing = _changing.EnterScope();
        _generation++;
        try
        {
            if (!tryReplace()) return false;
            _state.Successors = successors;
            _state.Commits++;
            BeginAgain(new CopyProgress(null, []));
            _sealing.Copy(Mending.DefinitionCopies.Missing(_state.Store));
            foreach (var table in _state.Tables.Values)
            {
                table.ChangedIn = _state.Commits;
                _state.Unlogged = _state.Unlogged.SetItem(table.Name, _state.Commits);
            }

            _statistics = Measure(before: null, []);
            return true;
        }
        catch (Exception exception)
        {
            // Recovery finds either the old content or the new.
            _failed = new StoreException(StoreFault.Failed, exception.Message, exception);
            _state.Successors = successors;
            throw;
        }
        finally
        {
            _generation++;
        }
    }

    private bool WasReplacedSince(int generation) => int.IsOddInteger(generation) || generation != _generation;

    private LogStretch ReadLog(double from, int maxBytes, bool backwards)
    {
        var generation = _generation;
        try
        {
            var stretch = Read();
            if (!WasReplacedSince(generation)) return stretch;
        }
        catch (StoreException) when (WasReplacedSince(generation))
        {
            // An entry has named an ID of the new content.
        }

        lock (_changing) return Read();

        LogStretch Read() => backwards ? _log.ReadBackwards(from, _positions.Head, maxBytes) : _log.Read(from, _positions.Head, maxBytes);
    }
}
