using Harper.Actors.Analytics;
using Harper.Actors.Components;
using Harper.Actors.Data;
using Harper.Actors.Databases;
using Harper.Actors.Operations;
using Harper.Actors.Users;

namespace Harper.Host.JavaScript;

/// <summary>The parts of the node that code of applications uses.</summary>
internal sealed record ScriptServices(
    string NodeName, ScriptSettings Settings, DataAccess Data, IDatabaseDirectory Databases, IUserStore Users, OperationDispatcher Operations, IAnalyticsRecorder Analytics,
    Func<IEnumerable<IRunningApplication>> Applications)
{
    /// <summary>The code itself, which may use every table: it decides what its callers may do.</summary>
    public static readonly Caller Code = new(null, SuperUser: true);

    public PassNames Passes { get; } = new();

    /// <summary>A user with the rights that its role has now; nobody if it is unknown or inactive.</summary>
    /// <exception cref="Core.Operations.OperationError">401: the name is that of a pass which no longer holds.</exception>
    public Caller CallerOf(string user) =>
        Passes.Find(user) is { } caller ? caller.Pass!.Holds() ? caller : throw LastingRights.Lost()
        : user.Length > 0 && Users.Find(user) is { Active: true, IsKey: false } account && Users.FindRole(account.Role) is { } role
            ? new Caller(user, role.IsSuperUser) { Role = role.Allows } : Caller.Nobody;
}
