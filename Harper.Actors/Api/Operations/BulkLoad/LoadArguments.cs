using Harper.Core.BulkLoad;
using Harper.Core.Identity;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Transactions;

namespace Harper.Actors.Operations.BulkLoad;

/// <summary>The arguments that all loads share, wherever their file comes from.</summary>
internal sealed record LoadArguments(DatabaseName Database, TableName Table, WriteMode Mode, LoadOptions Options)
{
    private static readonly string[] OfWrites = ["replicateTo", "replicatedConfirmation"];

    /// <summary>Names the fields of the call that only single writes serve.</summary>
    public IReadOnlyList<string> Notes { get; private init; } = [];

    /// <summary><c>csv_data_load</c>: the CSV is a JSON string in the call.</summary>
    public static (LoadArguments Load, Func<TextReader> Open) ParseData(OperationCall call) => Parse<Func<TextReader>>(call, check =>
    {
        if (call.Fields.Raw("data") is { Length: > 2 } data && data.Span[0] == '"') return () => new JsonStringReader(data);
        check.Required("data");
        return () => TextReader.Null;
    });

    /// <summary><c>csv_file_load</c>: a file of this node.</summary>
    public static (LoadArguments Load, string Source) ParseFile(OperationCall call) => Parse(call, check => check.Required("file_path"));

    /// <summary><c>csv_url_load</c>: a file of an HTTP server.</summary>
    public static (LoadArguments Load, CsvSource Source) ParseUrl(OperationCall call) => Parse(call, CsvSource.Parse);

    public static (LoadArguments Load, TSource Source) Parse<TSource>(OperationCall call, Func<FieldCheck, TSource> parseSource)
    {
        var check = new FieldCheck(call.Fields);
        var database = check.Database();
        var table = check.RequiredName("table");
        var source = parseSource(check);
        var mode = (call.Fields.Has("action") ? call.Fields.Text("action") : "insert") switch
        {
            "insert" => WriteMode.Insert,
            "update" => WriteMode.Update,
            "upsert" => WriteMode.Upsert,
            _ => throw OperationError.Bad("Action is required and must be either insert, update, or upsert"),
        };
        var options = LoadOptions.Parse(check);
        check.Throw();
        string[] notes = [.. OfWrites.Where(call.Fields.Has).Select(name => $"'{name}' has no effect on a load: write with 'insert' or 'upsert' to use it")];
        return (new LoadArguments(new DatabaseName(database), new TableName(table), mode, options) { Notes = notes }, source);
    }
}
