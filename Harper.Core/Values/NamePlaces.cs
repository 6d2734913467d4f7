namespace Harper.Core.Values;

/// <summary>Finds the place of a name in a list that grows. A short list is searched and a long one is indexed, so that wide records cost no square.</summary>
internal struct NamePlaces
{
    /// <summary>Up to this many names a search is cheaper than making an index.</summary>
    public const int Few = 32;

    private Dictionary<string, int>? _places;
    private int _indexed;

    /// <summary>The first place of the name; -1: it has none. Between two calls the list may only grow at its end.</summary>
    public int Find<T>(IReadOnlyList<T> list, Func<T, string> nameOf, string name)
    {
        if (list.Count > Few)
        {
            _places ??= new Dictionary<string, int>(list.Count, StringComparer.Ordinal);
            for (; _indexed < list.Count; _indexed++) _places.TryAdd(nameOf(list[_indexed]), _indexed);
            return _places.GetValueOrDefault(name, -1);
        }

        for (var i = 0; i < list.Count; i++)
            if (nameOf(list[i]) == name) return i;
        return -1;
    }
}
