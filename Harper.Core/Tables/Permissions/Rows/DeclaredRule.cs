using System.Text.Json;
using System.Text.Json.Nodes;

namespace Harper.Core.Permissions;

/// <summary>
/// The rule of a schema file as one node knows it. Unlike other parts of a schema it reaches nodes with a file of their own too, so a table has a rule on
/// every node as long as the file of any node gives one.
/// </summary>
/// <param name="Rule">Null: there is none, or it was taken away.</param>
/// <param name="At">When a file last gave or took it; 0: never.</param>
internal sealed record DeclaredRule(TableRule? Rule, double At, bool IsOfPeer)
{
    private const string AtField = "rowsAt", PeerField = "rowsOfPeer";

    private static readonly DeclaredRule None = new(null, 0, IsOfPeer: false);

    private TableRule? Own => IsOfPeer ? null : Rule;

    public static DeclaredRule Of(string? nestedTypes) => nestedTypes?.Contains("\"rows", StringComparison.Ordinal) != true ? None : new(
        TableRule.DeclaredIn(nestedTypes), RootOf(nestedTypes)[AtField] is JsonValue at && at.TryGetValue(out double time) && double.IsFinite(time) ? time : 0,
        RootOf(nestedTypes).ContainsKey(PeerField));

    /// <summary>A file is applied at every start, so only a change of it counts.</summary>
    public DeclaredRule AfterFile(DeclaredRule file, double now) =>
        TableRule.AreSame(Own, file.Own) ? this : new(file.Own, Math.Max(now, Math.BitIncrement(At)), IsOfPeer: false);

    /// <summary>A node keeps the rule of its own file, and gives it anew when a peer has taken one away.</summary>
    public DeclaredRule AfterPeer(DeclaredRule heard) => heard.At <= At ? this
        : Own is null ? heard with { IsOfPeer = true }
        : heard.Rule is null ? this with { At = Math.BitIncrement(heard.At) } : this;

    /// <summary>The text for <see cref="Schema.TableDefinition.NestedTypes"/> with this rule in the place of its own.</summary>
    public string? In(string? nestedTypes)
    {
        if (this == None) return nestedTypes;
        var root = RootOf(nestedTypes);
        foreach (var name in (string[])[TableRule.Field, AtField, PeerField]) root.Remove(name);
        if (Rule is not null) root[TableRule.Field] = JsonNode.Parse(Rule.Json.GetRawText());
        root[AtField] = At;
        if (IsOfPeer) root[PeerField] = true;
        return root.ToJsonString();
    }

    /// <summary>The text may come from a peer, and be malformed.</summary>
    private static JsonObject RootOf(string? text)
    {
        try
        {
            return JsonNode.Parse(text ?? """{"attributes":{},"types":{}}""", null, new() { AllowDuplicateProperties = false }) as JsonObject ?? RootOf(null);
        }
        catch (JsonException)
        {
            return RootOf(null);
        }
    }
}
