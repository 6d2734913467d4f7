using Harper.Core.Identity;
using Harper.Core.Permissions;

namespace Harper.Core.SignIn;

/// <summary>Somebody who has signed up. The row outlasts the person, so that nobody else gets the name, and with it the rows.</summary>
/// <param name="Id">The user, as <see cref="PersonName"/> gives it.</param>
/// <param name="Password">Its hash; null: the person was dropped.</param>
/// <param name="Changed">When the password was set. It only rises, so a node can tell a session that has ended from one that is ahead of it.</param>
/// <param name="KeptSession">The session that has changed the password, and so goes on.</param>
internal sealed record Person(string Id, double Created, string? Password, double Changed, string? KeptSession = null)
{
    public const string NamesStay = "The nodes keep 'hdb_access' themselves, so that no name passes to another person with its rows: use drop_person";

    public static readonly TableName Table = new("person");

    /// <summary>Whether strangers may be given a role: it has rights on records, and on nothing else.</summary>
    public static bool MayHave(RolePermission role) =>
        role is { SuperUser: false, ClusterUser: false, StructureUser: false, StructureDatabases.Count: 0 }
        && role.Operations?.IsSubsetOf(OperationGroups.Resolve(["standard_user"])) != false;

    public Person WithPassword(string? hash, double now, string? keptSession = null) =>
        this with { Password = hash, Changed = Math.Max(Math.Floor(now), Changed + 1), KeptSession = keptSession };
}
