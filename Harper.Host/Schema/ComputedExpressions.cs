using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Harper.Core.Json;
using Harper.Core.Operations;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Values;
using Jint;
using Jint.Native;
using Jint.Native.Function;
using Jint.Runtime;

namespace Harper.Host.Schema;

/// <summary>
/// Computes attributes marked <c>@computed(from: "…")</c>. The expression is JavaScript and names the record's attributes directly, as in the original. The
/// interpreter has access to nothing else. If the expression throws, the record has no such value. If it needs too much work, the request fails.
/// </summary>
internal sealed class ComputedExpressions : IComputedValues
{
    private const int MaxStatements = 1_000_000, MaxCalls = 64;
    private const long MaxAllocatedBytes = 128L << 20;

    /// <summary>The steps of a regular expression cannot be counted.</summary>
    private static readonly TimeSpan LongestMatch = TimeSpan.FromSeconds(2);

    private readonly ConditionalWeakTable<TableDefinition, ConcurrentDictionary<string, Formula>> _formulas = [];

    /// <summary>The error in an expression; null if there is none.</summary>
    public static string? ProblemOf(string expression)
    {
        try
        {
            Engine.PrepareScript($"({expression})", strict: true);
            return null;
        }
        catch (ScriptPreparationException error)
        {
            return error.Message;
        }
    }

    public ReadOnlyMemory<byte> Compute(TableDefinition table, DerivedAttribute attribute, in EncodedRecord record)
    {
        if (attribute.Expression is not { } expression) return default;
        var formula = _formulas.GetOrCreateValue(table).GetOrAdd(attribute.Name, static (_, made) => new Formula(made.table, made.expression), (table, expression));
        try
        {
            return formula.Compute(record);
        }
        catch (Exception error) when (PassedLimit(error) is { } limit)
        {
            throw new OperationError(422, $"The computed attribute {table.Name}.{attribute.Name} needs more than {limit} for one record: simplify it, or store the value");
        }
    }

    private static string? PassedLimit(Exception error) => error switch
    {
        StatementsCountOverflowException => $"{MaxStatements} statements",
        RecursionDepthOverflowException => $"{MaxCalls} calls within each other",
        MemoryLimitExceededException => $"{MaxAllocatedBytes >> 20} MiB of memory",
        TimeoutException => $"{LongestMatch.TotalSeconds} s in a regular expression",
        _ => null,
    };

    /// <summary>
    /// One expression for one table. An interpreter serves one thread at a time, so there are as many interpreters as threads that ever needed one at once.
    /// </summary>
    private sealed class Formula(TableDefinition table, string expression)
    {
        private readonly string[] _names = ExpressionNames.Of(table, expression);
        private readonly ConcurrentBag<Worker> _idle = [];

        public ReadOnlyMemory<byte> Compute(in EncodedRecord record)
        {
            if (!_idle.TryTake(out var worker)) worker = new Worker(_names, expression);
            var value = worker.Compute(record);
            _idle.Add(worker);
            return value;
        }
    }

    private sealed class Worker
    {
        private readonly Engine _engine = new(options =>
        {
            options.Strict().LimitRecursion(MaxCalls).MaxStatements(MaxStatements).LimitMemory(MaxAllocatedBytes);
            (options.Constraints.RegexTimeout, options.Constraints.StackOverflowGuard) = (LongestMatch, true);
        });

        private readonly string[] _names;
        private readonly Function? _function;

        public Worker(string[] names, string expression)
        {
            _names = names;
            try
            {
                _function = _engine.Evaluate($"(function({string.Join(',', names)}) {{ return ({expression}); }})") as Function;
            }
            catch (Exception error) when (error is JavaScriptException or ScriptPreparationException or Acornima.ParseErrorException)
            {
                // The error was reported when the schema was read.
            }
        }

        public ReadOnlyMemory<byte> Compute(in EncodedRecord record)
        {
            if (_function is null) return default;
            try
            {
                // The interpreter counts the memory of one thread from here on, also while it reads the arguments.
                _engine.Constraints.Reset();
                var arguments = new JsValue[_names.Length];
                for (var index = 0; index < arguments.Length; index++)
                    arguments[index] = RecordReader.TryFind(record, _names[index], out var value) ? ToScript(value) : JsValue.Undefined;
                return FromScript(_engine.Invoke(_function, arguments));
            }
            catch (Exception error) when (error is JintException or JsonException or ArgumentException && PassedLimit(error) is null)
            {
                return default;
            }
        }

        private JsValue ToScript(ReadOnlySpan<byte> value)
        {
            var reader = new ValueReader(value);
            switch (reader.Kind)
            {
                case ValueKind.Undefined:
                    return JsValue.Undefined;
                case ValueKind.Null:
                    return JsValue.Null;
                case ValueKind.Boolean:
                    return reader.ReadBoolean() ? JsBoolean.True : JsBoolean.False;
                case ValueKind.Number:
                    return new JsNumber(reader.ReadNumber());
                case ValueKind.Text:
                    return new JsString(Encoding.UTF8.GetString(reader.ReadText()));
                case ValueKind.Date:
                    return JsValue.FromObject(_engine, DateTime.UnixEpoch.AddMilliseconds(reader.ReadDate()));
                default:
                    using (var text = new MemoryStream())
                    {
                        using (var json = new Utf8JsonWriter(text)) JsonRecordWriter.WriteValue(value, json);
                        return new Jint.Native.Json.JsonParser(_engine).Parse(Encoding.UTF8.GetString(text.ToArray()));
                    }
            }
        }

        private ReadOnlyMemory<byte> FromScript(JsValue result)
        {
            var value = new RecordBuffer(64);
            var writer = new ValueWriter(value);
            if (result.IsUndefined() || (result.IsDate() && double.IsNaN(result.AsDate().DateValue))) return default;
            if (result.IsNull()) writer.Null();
            else if (result.IsBoolean()) writer.Boolean(result.AsBoolean());
            else if (result.IsNumber()) writer.Number(result.AsNumber());
            else if (result.IsString()) writer.Text(result.AsString());
            else if (result.IsDate()) writer.Date(result.AsDate().DateValue);
            else
            {
                if (new Jint.Native.Json.JsonSerializer(_engine).Serialize(result) is not JsString text) return default;
                using var document = JsonDocument.Parse(text.ToString());
                JsonValueReader.Read(document.RootElement, value);
            }
            return value.Written.ToArray();
        }
    }
}
