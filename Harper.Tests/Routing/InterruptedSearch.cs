using Harper.Actors.Data;
using Harper.Core.Identity;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Core.Values;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Routing;

/// <summary>A search for <c>id</c> and <c>n</c> that lets a spec act between two records.</summary>
internal static class InterruptedSearch
{
    /// <summary>A missing number counts as the greatest.</summary>
    /// <param name="meanwhile">Runs after the first record, and again after so many.</param>
    public static async Task<List<(int Id, double N)>> RunAsync(DataAccess data, string table, string query, int every, Func<Task> meanwhile)
    {
        using var session = data.Open(OperationNode.Admin);
        var (access, found) = (session.Table(DatabaseName.Data, new TableName(table), Grants.Read), new List<(int, double)>());
        var bound = new QueryBinding(access.DatabaseName, access.Definition, session).Bind(UrlQueryParser.Parse(query));
        using var records = session.Search(access, bound with { MissingLast = true }, TestContext.Current.CancellationToken);
        while (await records.MoveNextAsync())
        {
            found.Add(((int)NumberOf(records.Current.Record, "id"), NumberOf(records.Current.Record, "n")));
            if (found.Count % every == 1) await meanwhile();
        }

        return found;

        static double NumberOf(EncodedRecord record, string name) =>
            RecordReader.TryFind(record, name, out var value) && new ValueReader(value) is { Kind: ValueKind.Number } number
                ? number.ReadNumber() : double.PositiveInfinity;
    }
}
