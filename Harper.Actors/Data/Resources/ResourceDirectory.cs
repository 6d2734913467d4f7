using System.Collections.Concurrent;
using System.Collections.Frozen;
using Harper.Actors.Databases;
using Harper.Core.Commit;
using Harper.Core.Identity;
using Harper.Core.Rest;
using Harper.Core.Schema;

namespace Harper.Actors.Resources;

/// <summary>
/// All resources of the data port by path: the tables that schemas export, and the resources that applications add. An application's resource replaces a
/// table's under the same path, so that a class can extend a table.
/// </summary>
public sealed class ResourceDirectory : IDisposable
{
    private readonly IDatabaseDirectory _databases;
    private readonly ConcurrentDictionary<string, IResource> _added = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private volatile Paths? _paths;

    public ResourceDirectory(IDatabaseDirectory databases)
    {
        _databases = databases;
        databases.Changed += OnChanged;
    }

    /// <summary>All current resources, by path.</summary>
    public IReadOnlyDictionary<string, IResource> All => Known.ByPath;

    /// <inheritdoc cref="Borders.Outsiders.StrictPaths"/>
    internal IEnumerable<string> Closed => Known.Closed;

    /// <summary>A database is closed, so the paths of its tables are missing.</summary>
    internal bool LacksPaths => _databases.Closed.Any();

    private Paths Known
    {
        get
        {
            if (_paths is { IsCurrent: true } known) return known;
            // The lock lets a new database during the build clear the result after it is stored, not before.
            lock (_lock) return _paths = _paths is { IsCurrent: true } built ? built : Build();
        }
    }

    /// <summary>Removes and adds resources in one step, so that no request finds a gap. A table answers again when its path has become free.</summary>
    public void Replace(IEnumerable<IResource> removed, IEnumerable<IResource> added)
    {
        lock (_lock)
        {
            foreach (var resource in removed) _added.TryRemove(new KeyValuePair<string, IResource>(resource.Path, resource));
            foreach (var resource in added) _added[resource.Path] = resource;
            _paths = null;
        }
    }

    /// <summary>The resource with the longest path that begins the URL's path, or else the most exact one with parameters; null: there is none.</summary>
    /// <param name="path">Begins with a slash; no query.</param>
    public IResource? Find(ReadOnlySpan<char> path)
    {
        var known = Known;
        var lookup = known.ByPath.GetAlternateLookup<ReadOnlySpan<char>>();
        var rest = path[1..];
        IResource? found = null;
        var end = 0;
        for (var depth = 0; depth < known.Depth && end <= rest.Length; depth++)
        {
            end = rest[end..].IndexOf('/') is var slash and >= 0 ? end + slash : rest.Length;
            if (lookup.TryGetValue(rest[..end], out var fixedOne) && !fixedOne.HasParameters) found = fixedOne;
            end++;
        }
        if (found is not null) return found;
        foreach (var (pattern, resource) in known.Patterns)
            if (pattern.Matches(path)) return resource;
        return known.Closed.Count > 0 && known.Closed.Contains(rest.ToString().Split('/', 2)[0]) ? null : known.Root;
    }

    public void Dispose() => _databases.Changed -= OnChanged;

    private Paths Build()
    {
        var catalogs = _databases.All.Select(database => (database, database.Engine.Catalog)).ToArray();
        var byPath = new Dictionary<string, IResource>(StringComparer.Ordinal);
        foreach (var database in _databases.All.Where(database => !database.Name.IsSystem).OrderBy(database => database.Name.Value, StringComparer.Ordinal))
            foreach (var table in database.Engine.Catalog.Tables.Values.Where(table => table.Exported).OrderBy(table => table.Name.Value, StringComparer.Ordinal))
                byPath.TryAdd(table.ExportPath ?? table.Name.Value, new TableResource(database.Name, table));
        foreach (var (path, resource) in _added) byPath[path] = resource;
        return new Paths(byPath, catalogs) { Closed = byPath.GetValueOrDefault("") is TableResource ? [.. Borders.Outsiders.StrictPaths(_databases)] : [] };
    }

    private void OnChanged(DatabaseName name, IDatabaseHandle? database)
    {
        lock (_lock) _paths = null;
    }

    private sealed class Paths(Dictionary<string, IResource> byPath, (IDatabaseHandle Database, DatabaseCatalog Catalog)[] catalogs)
    {
        private long _checkedAt = -1;

        /// <summary>DDL can be acknowledged before its database raises the event of a schema change, so that event would invalidate too late.</summary>
        public bool IsCurrent
        {
            get
            {
                var changes = DatabaseEngine.CatalogChanges;
                if (changes == Volatile.Read(ref _checkedAt)) return true;
                if (!Array.TrueForAll(catalogs, static source => ReferenceEquals(source.Catalog, source.Database.Engine.Catalog))) return false;
                Volatile.Write(ref _checkedAt, changes);
                return true;
            }
        }

        public FrozenDictionary<string, IResource> ByPath { get; } = byPath.ToFrozenDictionary(StringComparer.Ordinal);

        public (PathPattern Pattern, IResource Resource)[] Patterns { get; } =
        [
            .. byPath.Values.Where(resource => resource.HasParameters).Select(resource => (Pattern: new PathPattern(resource.Path), Resource: resource))
                .OrderBy(one => one.Pattern.Rank, StringComparer.Ordinal).ThenBy(one => one.Resource.Path, StringComparer.Ordinal),
        ];

        public required HashSet<string> Closed { get; init; }

        /// <summary>The number of parts of the longest path.</summary>
        public int Depth { get; } = byPath.Keys.Select(path => path.Count(letter => letter == '/') + 1).DefaultIfEmpty(0).Max();

        /// <summary>The resource with the empty path. It answers every path that no other resource answers.</summary>
        public IResource? Root { get; } = byPath.GetValueOrDefault("");
    }
}
