using System.Text;
using Harper.Core.Operations;
using Xunit;

namespace Harper.Tests.Routing;

public sealed class OperationNameSpecs
{
    [Theory]
    [InlineData(true, """{"records":[{"table":"other","a":"}]\\"}],"data":"\",\"table\":\"other","t\u0061ble" : "open"}""")]
    [InlineData(true, """{"operations":[{"table":"open","records":[{"table":"other"}]},{"database":"data","table":"open"}]}""")]
    [InlineData(true, """{"payload":"any","operation":"deploy_component"}""")]
    [InlineData(false, """{"table":"open","records":[],"database":"other"}""")]
    [InlineData(false, """{"operations":[{"table":"open"},{"records":[],"table":"other"}]}""")]
    [InlineData(false, """{"operation":"sql","sql":"INSERT INTO other (id) VALUES (1)","table":"open"}""")]
    [InlineData(false, """{"records":[{"table":"open"}]}""")]
    [InlineData(false, """x{"table":"open"}""")]
    public void The_tables_of_an_operation_should_be_found_wherever_they_stand(bool isKnown, string body)
    {
        var names = new OperationNames();
        foreach (var piece in Encoding.UTF8.GetBytes(body).Chunk(3)) names.Read(piece);
        Assert.Equal(isKnown, names.HoldsOnly((database, table) => (database, table) is ("data", "open")));
    }
}
