using Harper.Core.Operations;

namespace Harper.Actors.Operations.Permissions;

/// <summary>Decides for whom a call runs, and whether it may run.</summary>
public interface IOperationPermissions
{
    /// <summary>Null: the call may run.</summary>
    OperationError? Check(OperationEntry entry, OperationCall call);

    /// <summary>Returns whom the call acts for: its caller, or another user or role with fewer rights if the call asks for that (R-USR-09).</summary>
    /// <exception cref="OperationError">403: the caller is not a super_user. 404: there is no such user or role. 400: the request cannot be
    /// understood.</exception>
    Caller Resolve(Caller caller, OperationFields fields);
}
