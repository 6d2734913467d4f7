using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Records;

namespace Harper.Core.Permissions;

internal enum AccountKind { User, Role }

/// <summary>A field of a user or a role, as the latest change for all nodes has set it.</summary>
internal sealed record SharedField(Stamp At, JsonElement Value);

/// <summary>
/// All that was done to one user or role with <c>replicated: true</c>: when it was last added and dropped, and each field that was set since. Two of these
/// merge to the same in any order, so a node that was away ends where the others are, whoever tells it first.
/// </summary>
/// <param name="Added">Default: never. The same holds for <paramref name="Dropped"/>.</param>
internal sealed record SharedAccount(AccountKind Kind, string Name, Stamp Added, Stamp Dropped, ImmutableSortedDictionary<string, SharedField> Fields)
{
    public const string Role = "role", Active = "active", Password = "password", Permission = "permission";

    public static SharedAccount Nothing(AccountKind kind, string name) =>
        new(kind, name, default, default, ImmutableSortedDictionary.Create<string, SharedField>(StringComparer.Ordinal));

    public static ImmutableArray<string> FieldsOf(AccountKind kind) => kind == AccountKind.User ? [Role, Active, Password] : [Role, Permission];

    /// <summary>Names the account in answers and alarms.</summary>
    public string Subject => $"{(Kind == AccountKind.User ? "user" : "role")} '{Name}'";

    public bool IsAlive => Added > Dropped;

    public IEnumerable<Stamp> Stamps => Fields.Values.Select(one => one.At).Append(Added).Append(Dropped);

    public Stamp Latest => Stamps.Max();

    /// <summary>Roles come before their users and go after them.</summary>
    public int Rank => (Kind, IsAlive || Dropped == default) switch
    {
        (AccountKind.Role, true) => 0,
        (AccountKind.User, true) => 1,
        (AccountKind.User, false) => 2,
        _ => 3,
    };

    public SharedAccount Merge(SharedAccount other)
    {
        var (added, dropped) = (Later(Added, other.Added), Later(Dropped, other.Dropped));
        var fields = Fields.SetItems(other.Fields.Where(theirs => !(Fields.GetValueOrDefault(theirs.Key)?.At >= theirs.Value.At)));
        return new(Kind, Name, added, dropped, fields.RemoveRange(fields.Where(one => one.Value.At < Later(added, dropped)).Select(one => one.Key)));
    }

    /// <summary>What a node does to its own account of this name, when what it knows of the changes grows from this to <paramref name="merged"/>.</summary>
    /// <param name="createdHere">When the node's own account was made; null: it has none.</param>
    public AccountStep StepTo(SharedAccount merged, double? createdHere)
    {
        // A node that joins later hears of old changes too, and these were never meant for an account that was made on it since.
        bool Reaches(Stamp change) => createdHere is { } created && (IsAlive || created <= change.Version);

        var dropsOwn = merged.Dropped != Dropped && merged.Dropped > Added && Reaches(merged.Dropped);
        if (merged.IsAlive && merged.Added != Added)
            return createdHere is null || IsAlive || dropsOwn ? new(AccountAction.Replace, [.. merged.Fields.Keys]) : new(AccountAction.NameIsTaken, []);
        if (dropsOwn) return new(AccountAction.Remove, []);
        var changed = merged.Fields.Where(one => one.Value.At != Fields.GetValueOrDefault(one.Key)?.At).ToList();
        ImmutableArray<string> set = [.. changed.Where(one => Reaches(one.Value.At)).Select(one => one.Key)];
        if (!set.IsEmpty) return new(AccountAction.Set, set);
        if (createdHere is null) return new(changed.Count > 0 ? AccountAction.IsMissing : AccountAction.None, []);
        return new(changed.Count > 0 || (merged.Dropped != Dropped && !merged.IsAlive) ? AccountAction.IsYounger : AccountAction.None, []);
    }

    private static Stamp Later(Stamp one, Stamp other) => one > other ? one : other;
}

internal enum AccountAction { None, Replace, Set, Remove, NameIsTaken, IsMissing, IsYounger }

/// <param name="Fields">The fields that the node takes.</param>
internal sealed record AccountStep(AccountAction Action, ImmutableArray<string> Fields);
