using Harper.Actors.Operations;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Reading;
using Harper.Core.Transactions;

namespace Harper.Actors.Data;

/// <summary>Shows JSON as a table would store it, without writing anything.</summary>
internal static class UnstoredRecord
{
    /// <summary>The values have their declared types if all of them fit, and else stay as they are.</summary>
    public static VisibleRecord Of(DataAccess data, TableAccess of, KeyName key, ReadOnlyMemory<byte> json)
    {
        using var session = data.Open(new Caller(null, SuperUser: true));
        var table = session.Table(of.DatabaseName, of.Definition.Name, Grants.All);
        try
        {
            session.Write(table, WriteMode.Update, key, json);
        }
        catch (OperationError error) when (error.Status == 400)
        {
            session.Write(table.WithoutChecks(), WriteMode.Update, key, json);
        }
        var record = WritePreview.After(session.LastWrite(table), null, table.Definition, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        session.Discard();
        return record!.Value;
    }
}
