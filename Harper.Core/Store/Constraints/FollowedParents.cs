using Harper.Core.Identity;
using Harper.Core.Keys;

namespace Harper.Core.Constraints;

/// <summary>
/// Remembers which parent each child has followed in one statement. After <c>SET n = n + 1</c> the children of 1 hold 2, and must not go on to 3 with those of
/// the parent that had 2. Keys can change too, so a row is known by the place of its first change.
/// </summary>
internal sealed class FollowedParents(List<RowChange> changes)
{
    private readonly int _written = changes.Count;
    private readonly List<int> _rowsOfActions = [];
    private readonly Dictionary<(int Child, string ForeignKey), int> _parents = [];

    /// <summary>The changed rows by their present keys.</summary>
    private Dictionary<(TableName, RecordKey), int> Rows => field ??= WrittenRows();

    /// <param name="cause">The place of a parent's change.</param>
    public bool IsOfAnother(Reference reference, RecordKey child, int cause) =>
        _parents.Count > 0 && Rows.TryGetValue((reference.Child.Name, child), out var row)
        && _parents.TryGetValue((row, reference.Key.Name), out var parent) && parent != RowOf(cause);

    /// <summary>Comes before the change of an action is added to the others.</summary>
    public void Note(Reference reference, RowChange change, int cause)
    {
        if (!Rows.Remove((change.Table.Name, change.MovedFrom ?? change.Key), out var row)) row = changes.Count;
        _rowsOfActions.Add(row);
        if (change.After is null) return;
        Rows[(change.Table.Name, change.Key)] = row;
        _parents[(row, reference.Key.Name)] = RowOf(cause);
    }

    private int RowOf(int place) => place < _written ? place : _rowsOfActions[place - _written];

    private Dictionary<(TableName, RecordKey), int> WrittenRows()
    {
        Dictionary<(TableName, RecordKey), int> rows = [];
        for (var place = 0; place < _written; place++)
            if (changes[place] is { After: not null } change) rows[(change.Table.Name, change.Key)] = place;
        return rows;
    }
}
