using Harper.Core.Constraints;
using Harper.Core.Sql.Functions;

namespace Harper.Core.Sql;

/// <summary>The session that executes a statement. Functions get it from the run, so a bound statement belongs to no session.</summary>
internal interface ISqlSession
{
    /// <summary>The settings that a replica needs to evaluate the functions that are pushed down to it.</summary>
    Dictionary<string, string> ExportSettings();

    /// <summary>Looks up a function in the catalog of the session's dialect.</summary>
    SqlFunction? FindFunction(FunctionSignature signature);
}

/// <summary>A dialect whose typed expressions a replica can evaluate for another node (ADR 49).</summary>
internal interface ITypedDialect : IExpressionDialect
{
    /// <summary>Returns null if this node cannot reproduce the session, for example because it has other time zone rules.</summary>
    ISqlSession? ImportSession(Dictionary<string, string> settings, ISqlHost host);
}
