using System.Collections;
using System.Reflection;
using Harper.Core.Identity;
using Harper.Core.Keys;
using Harper.Core.Membership;

namespace Harper.Tests.Simulation;

/// <summary>Prints positions, cursors and plans for a trace. It uses reflection, so that a new field appears without a change here.</summary>
internal static class TracedState
{
    private const BindingFlags InstanceFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Leaves out the fields that are empty, zero or false.</summary>
    public static IEnumerable<(string Name, string Text)> Fields(object state) =>
        state.GetType().GetFields(InstanceFields)
            .Select(member => (Name: member.Name.TrimStart('<').Split('>')[0], Text: Text(member.GetValue(state))))
            .Where(member => member.Text is not ("" or "[]" or "0" or "False" or "Infinity"));

    public static string Text(object? value) => value switch
    {
        null or Delegate => "",
        double version when version > SimulatedCluster.Start / 2 => $"{version - SimulatedCluster.Start:0.###}",
        Guid id => $"{id}"[..4],
        RecordKey key => key.Length == 0 ? "" : Convert.ToHexString(key.Span),
        IConvertible or NodeName or TableName or TableFilter => $"{value}",
        IDictionary map => $"[{string.Join(' ', map.Keys.Cast<object>().Select(key => $"{key}={Text(map[key])}").Order(StringComparer.Ordinal))}]",
        IEnumerable items => $"[{string.Join(' ', items.Cast<object>().Select(Text))}]",
        Harper.Core.Edges.RowFilter filter => $"filter of {filter.Edge}",
        _ => $"({string.Join(' ', Fields(value).Select(member => $"{member.Name}:{member.Text}"))})",
    };
}
