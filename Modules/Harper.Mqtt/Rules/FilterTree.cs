namespace Harper.Core.Mqtt;

/// <summary>Finds the values whose filters match a topic, at a cost that does not grow with the number of other filters. For one thread at a time.</summary>
internal sealed class FilterTree<T>
    where T : class
{
    private Dictionary<string, FilterTree<T>>? _below;
    private HashSet<T>? _values;

    public void Add(TopicFilter filter, T value)
    {
        var node = this;
        foreach (var level in filter.Levels)
        {
            node._below ??= new(StringComparer.Ordinal);
            node = node._below.TryGetValue(level, out var next) ? next : node._below[level] = new();
        }
        (node._values ??= new(ReferenceEqualityComparer.Instance)).Add(value);
    }

    public void Remove(TopicFilter filter, T value) => Remove(filter.Levels.AsSpan(), value);

    /// <summary>Adds the values whose filters match to a list.</summary>
    public void Match(ReadOnlySpan<char> topic, List<T> found) => Match(topic, found, takesWildcards: !topic.StartsWith('$'));

    /// <returns>Whether nothing is left at and below this node.</returns>
    private bool Remove(ReadOnlySpan<string> levels, T value)
    {
        if (levels.IsEmpty) _values?.Remove(value);
        else if (_below?.GetValueOrDefault(levels[0])?.Remove(levels[1..], value) == true) _below.Remove(levels[0]);
        return _values is not { Count: > 0 } && _below is not { Count: > 0 };
    }

    private void Match(ReadOnlySpan<char> rest, List<T> found, bool takesWildcards)
    {
        if (_below is null) return;
        var slash = rest.IndexOf('/');
        if (_below.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(slash < 0 ? rest : rest[..slash], out var named)) named.GoOn(rest, slash, found);
        if (!takesWildcards) return;
        _below.GetValueOrDefault("+")?.GoOn(rest, slash, found);
        _below.GetValueOrDefault("#")?.AddTo(found);
    }

    private void GoOn(ReadOnlySpan<char> rest, int slash, List<T> found)
    {
        if (slash >= 0)
        {
            Match(rest[(slash + 1)..], found, takesWildcards: true);
            return;
        }
        AddTo(found);
        _below?.GetValueOrDefault("#")?.AddTo(found);
    }

    private void AddTo(List<T> found)
    {
        if (_values is not null) found.AddRange(_values);
    }
}
