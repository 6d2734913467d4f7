using Harper.Core.Identity;

namespace Harper.Tests.V5;

/// <summary>
/// A node of 4.7 that is played, with the habits that docs/internals/wire-protocol.md lists: one log whose positions are times of its clock, an entry also for a change
/// that it has already, and rows that a late patch makes as old as itself.
/// </summary>
internal sealed class Original4Node(string name) : ScriptedNode(name)
{
    public List<(double Position, V5Change Change)> Log { get; } = [];

    protected override string Version => "4.7.29";

    protected override bool LowersVersions => true;

    public override void Take(V5Change change)
    {
        var before = RowOf(change.Table.Name, change.Key);
        if (change.Action == V5Change.MessageAction)
        {
            // A message gets the version of its row, and makes an empty row where there is none.
            Messages.Enqueue(change = change with { Version = before?.Version ?? change.Version });
            if (before is null) Merge(change with { Action = DeleteAction, Value = null });
        }
        else Merge(change);
        if (change.Action == DeleteAction && ReferenceEquals(before, RowOf(change.Table.Name, change.Key))) return;
        var position = Tick();
        Log.Insert(Log.FindLastIndex(entry => entry.Position < position) + 1, (position, change));
    }

    /// <summary>The first entry after a position.</summary>
    public (double Position, V5Change Change)? After(double position) =>
        Log.FindLastIndex(entry => entry.Position <= position) + 1 is var next && next < Log.Count ? Log[next] : null;

    public IEnumerable<NodeName> Origins => Log.Select(entry => entry.Change.Origin).Distinct();
}
