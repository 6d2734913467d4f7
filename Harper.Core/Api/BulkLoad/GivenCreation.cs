using System.Text;
using System.Text.Json;
using Harper.Core.Operations;
using Harper.Core.Operations.Writes;
using Harper.Core.Schema;

namespace Harper.Core.BulkLoad;

/// <summary>Lets loaded records keep the time of creation that their file gives, which the encoder of a table leaves out.</summary>
internal sealed class GivenCreation
{
    /// <summary>The slot of a date holds no later time: the year 2508.</summary>
    private const double Latest = 1.7e13;

    private readonly byte[] _name;

    private GivenCreation(string name) => _name = Encoding.UTF8.GetBytes(name);

    /// <summary>Null: the table has no attribute for the time of creation.</summary>
    public static GivenCreation? Of(TableDefinition table) =>
        table.Attributes.FirstOrDefault(attribute => attribute.Assigned == AssignedTime.Created) is { } created ? new GivenCreation(created.Name) : null;

    /// <summary>False: no record has the attribute. A name beyond ASCII may be escaped, so it is not searched for.</summary>
    public bool MayBeIn(ReadOnlySpan<byte> records) => !Ascii.IsValid(_name) || records.IndexOf(_name) >= 0;

    /// <param name="writes">The writes of these records, in their order.</param>
    public void Keep(ReadOnlySpan<byte> records, WriteList writes)
    {
        var json = new Utf8JsonReader(records, new JsonReaderOptions { MaxDepth = OperationFields.MaxDepth });
        json.Read();
        for (var index = 0; json.Read() && json.TokenType == JsonTokenType.StartObject; index++)
        {
            while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
            {
                var isTime = json.ValueTextEquals(_name);
                json.Read();
                if (isTime && TimeOf(ref json) is > 0 and < Latest and var time) writes.KeepCreation(index, time);
                json.Skip();
            }
        }
    }

    /// <summary>0: the value is no time, so the node sets its own.</summary>
    private static double TimeOf(ref Utf8JsonReader json) => json.TokenType switch
    {
        JsonTokenType.Number when json.TryGetDouble(out var number) => number,
        JsonTokenType.String when System.Text.Unicode.Utf8.IsValid(json.ValueSpan) && TypedValue.TryDate(json.GetString()!, out var date) => date,
        _ => 0,
    };
}
