using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Values;

namespace Harper.Core.BulkLoad;

/// <summary>Collects what the records of a file show: their attributes, the kinds of their values, and which attribute could be the key.</summary>
/// <param name="key">The key, if it is known. Else a column <c>id</c> and the first column are tried.</param>
internal sealed class FileColumns(string? key)
{
    private const int MaxColumns = 10_000, MaxKeyBytes = 250;

    /// <summary>A column whose first values all differ counts as unique, so that the memory is bounded. The load names any key that it meets again.</summary>
    private const int MaxRemembered = 1_000_000;

    private readonly OrderedDictionary<string, Column> _columns = [];

    public long Records { get; private set; }

    /// <summary>The file has no header, so its first column holds data and not the labels of rows.</summary>
    public bool AreNumbered { get; init; }

    private bool WantsOnlyTypes { get; init; }

    public IEnumerable<string> Names => _columns.Keys;

    /// <summary>Tries no key, and passes over the columns for which a table has no room.</summary>
    public static FileColumns ForTypes() => new(null) { WantsOnlyTypes = true };

    /// <param name="records">A JSON list of objects.</param>
    public void Add(ReadOnlySpan<byte> records)
    {
        var json = new Utf8JsonReader(records, new JsonReaderOptions { MaxDepth = OperationFields.MaxDepth + 1 });
        json.Read();
        while (json.Read() && json.TokenType == JsonTokenType.StartObject)
        {
            Records++;
            for (var place = 0; json.Read() && json.TokenType == JsonTokenType.PropertyName; place++)
            {
                var column = place < _columns.Count && _columns.GetAt(place) is var usual && json.ValueTextEquals(usual.Key) ? usual.Value : Find(ref json);
                json.Read();
                column.Add(ref json);
                json.Skip();
            }
        }
    }

    public bool HasMixed => _columns.Values.Any(column => column.Type == "Any");

    /// <summary>The one type of an attribute's values, or <c>Any</c>.</summary>
    public string TypeOf(string name) => _columns.GetValueOrDefault(name)?.Type ?? "Any";

    /// <summary>The type that a new table declares for a column; null: none would keep all its values as they are.</summary>
    /// <param name="read">The type with which the column is loaded.</param>
    public string? Declared(string name, string read, bool isKey) => (read, _columns.GetValueOrDefault(name)) switch
    {
        ("Int" or "Long" or "BigInt" or "Date", _) => read,
        ("ID", _) => "String",
        ("String" or "Boolean" or "Float", { HasLongNumbers: false } column) when column.Type == read =>
            isKey && column is { Type: "Float", HasFractions: false } ? "Long" : read,
        _ => null,
    };

    /// <summary>The narrowest type that holds all values of a column.</summary>
    public UncheckedType NarrowestType(string name) => _columns[name].Narrowest;

    /// <summary>The type of a column that is new in its table. Whole numbers are a Float, as in a new table, and JSON or a mixture gets none.</summary>
    public UncheckedType FirstType(string name) => _columns[name] switch
    {
        { Type: "Any" or "Json" } or { HasBytes: true } => UncheckedType.None,
        { Narrowest: UncheckedType.Int or UncheckedType.Long } => UncheckedType.Float,
        var column => column.Narrowest,
    };

    /// <summary>How many records have no value in a key.</summary>
    public long Lacking(string name) => Records - (_columns.GetValueOrDefault(name)?.Filled ?? 0);

    /// <summary>The column that tells all records apart; null: there is none.</summary>
    /// <param name="typeOf">The type with which a column is loaded.</param>
    public string? ProposeKey(Func<string, string> typeOf) => _columns
        .Where(column => column.Value is { Seen: not null, Repeated: 0, IsUnfit: false } && column.Value.Filled == Records)
        .Where(column => typeOf(column.Key) is "String" or "ID" || column.Value is { Type: "Float", HasFractions: false })
        .OrderBy(column => !CsvColumns.AreAlike(column.Key, "id")).Select(column => column.Key).FirstOrDefault();

    public IEnumerable<string> NotesOnKeys(string? chosen) =>
        from column in _columns
        where column.Key == chosen ? column.Value.Repeated > 0 : CsvColumns.AreAlike(column.Key, "id") && column.Value is { Repeated: > 0 } or { Nested: > 0 }
        select column.Key != chosen && column.Value.Nested > 0
            ? $"In {column.Value.Nested} of {Records} records '{column.Key}' is an object or a list, so it is not the key"
            : $"In {column.Value.Repeated} of {Records} records '{column.Key}' repeats an earlier value, so "
                + (column.Key == chosen ? "only one record of each such key is kept" : "it is not the key");

    private Column Find(ref Utf8JsonReader json)
    {
        string name;
        try
        {
            name = json.GetString()!;
        }
        catch (InvalidOperationException)
        {
            throw OperationError.Bad($"Record {Records} has a name that is no valid text");
        }
        if (_columns.TryGetValue(name, out var known)) return known;
        if (WantsOnlyTypes) return _columns.Count == MaxColumns ? new Column() : _columns[name] = new Column();
        if (_columns.Count == MaxColumns) throw OperationError.Bad($"The records have more than {MaxColumns} different attributes");
        var isTried = key is not null ? name == key
            : !name.StartsWith("__", StringComparison.Ordinal) && (AreNumbered || !UnnamedColumns.IsOfLabels(name))
                && _columns.Values.Count(column => column.Seen is not null) is var tried
                && (tried == 0 || (tried == 1 && CsvColumns.AreAlike(name, "id")));
        return _columns[name] = new Column { Seen = isTried ? [] : null };
    }

    private sealed class Column
    {
        /// <summary>Hashes of the values; null: the column is not tried as the key.</summary>
        public HashSet<long>? Seen { get; init; }

        public string? Type { get; private set; }

        public long Filled { get; private set; }

        public long Repeated { get; private set; }

        public bool HasFractions { get; private set; }

        public bool IsUnfit { get; private set; }

        public bool HasLongNumbers { get; private set; }

        public bool HasBytes { get; private set; }

        /// <summary>The objects and lists in a column that is tried as the key.</summary>
        public long Nested { get; private set; }

        public UncheckedType Narrowest { get; private set; }

        public void Add(ref Utf8JsonReader json)
        {
            if (json.TokenType == JsonTokenType.Null) return;
            var type = json.TokenType switch
            {
                JsonTokenType.String => "String",
                JsonTokenType.Number => "Float",
                JsonTokenType.True or JsonTokenType.False => "Boolean",
                _ => "Json",
            };
            Type = Type is null || Type == type ? type : "Any";
            HasLongNumbers |= type == "Float" && !(json.TryGetDouble(out var size) && Math.Abs(size) <= CellCoercion.MaxExact);
            if (Narrowest != UncheckedType.String) Narrowest = Narrowest.Widened(NarrowestOf(ref json));
            if (Seen is null || json.ValueSpan.Trim((byte)' ').IsEmpty) return;
            Filled++;
            IsUnfit |= type is "Boolean" or "Json" || json.ValueSpan.Length > MaxKeyBytes;
            if (type == "Json")
            {
                Nested++;
                return;
            }

            var hash = HashOf(json.ValueSpan);
            if (type == "Float" && json.TryGetDouble(out var number))
            {
                HasFractions |= !double.IsInteger(number);

                // Keys beyond 2^53 keep all their digits.
                if (Math.Abs(number) <= CellCoercion.MaxExact) hash = BitConverter.DoubleToInt64Bits(number);
            }
            if (Seen.Count < MaxRemembered ? !Seen.Add(hash) : Seen.Contains(hash)) Repeated++;
        }

        private UncheckedType NarrowestOf(ref Utf8JsonReader json)
        {
            if (json.TokenType is JsonTokenType.True or JsonTokenType.False) return UncheckedType.Boolean;
            if (ExactValue.Is(ref json))
            {
                HasBytes |= new ValueReader(ExactValue.Read(json.ValueSpan)).Kind != ValueKind.Date;
                return HasBytes ? UncheckedType.String : UncheckedType.Date;
            }

            if (json.TokenType != JsonTokenType.Number) return UncheckedType.String;
            if (json.TryGetDouble(out var number) && Math.Abs(number) <= CellCoercion.MaxExact)
                return !double.IsInteger(number) ? UncheckedType.Float : number is >= int.MinValue and <= int.MaxValue ? UncheckedType.Int : UncheckedType.Long;
            return json.ValueSpan.ContainsAny(".eE"u8) ? UncheckedType.Float : UncheckedType.BigInt;
        }

        /// <summary>FNV-1a with 64 bits, so that a million different texts do not meet by chance.</summary>
        private static long HashOf(ReadOnlySpan<byte> text)
        {
            var hash = 14695981039346656037;
            foreach (var letter in text) hash = (hash ^ letter) * 1099511628211;
            return (long)hash;
        }
    }
}
