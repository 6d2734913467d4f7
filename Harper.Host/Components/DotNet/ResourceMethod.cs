using System.Buffers;
using System.Globalization;
using System.Reflection;
using System.Text.Json;
using Harper.Actors.Resources;
using Harper.Core.Json;
using Harper.Core.Operations;
using Microsoft.AspNetCore.WebUtilities;

namespace Harper.Host.Components.DotNet;

/// <summary>A method of a resource's class. The parameter <c>id</c> comes from the path, other plain values from the query, and anything else is the body.</summary>
internal sealed class ResourceMethod
{
    private const string Id = "id";

    private readonly MethodInfo _method;
    private readonly JsonSerializerOptions _json;
    private readonly Parameter[] _parameters;
    private readonly Func<object?, Task<object?>> _result;

    private ResourceMethod(MethodInfo method, JsonSerializerOptions json)
    {
        (_method, _json, Verb) = (method, json, VerbOf(method));
        var nullability = new NullabilityInfoContext();
        _parameters = [.. method.GetParameters().Select(parameter => new Parameter(
            parameter, ParserOf(Nullable.GetUnderlyingType(parameter.ParameterType) ?? parameter.ParameterType),
            parameter.HasDefaultValue || nullability.Create(parameter).WriteState == NullabilityState.Nullable))];
        if (_parameters.Count(parameter => parameter.Parse is null && parameter.Type != typeof(CancellationToken)) > (Verb == "GET" ? 0 : 1))
            throw new InvalidOperationException($"{method.DeclaringType!.Name}.{method.Name} takes more objects than a request has bodies: ask for services in the constructor");
        var returned = method.ReturnType;
        HasResult = returned != typeof(void) && returned != typeof(Task) && returned != typeof(ValueTask);
        var isAwaited = returned.IsGenericType && (returned.GetGenericTypeDefinition() == typeof(Task<>) || returned.GetGenericTypeDefinition() == typeof(ValueTask<>));
        _result = !HasResult ? EndAsync : isAwaited ? Generic<Func<object?, Task<object?>>>(nameof(ResultAsync), returned.GenericTypeArguments[0]) : Task.FromResult;
    }

    public string Verb { get; }

    public bool HasResult { get; }

    /// <exception cref="InvalidOperationException">The class has no such methods, or two for the same requests.</exception>
    public static ResourceMethod[] AllOf(Type type, JsonSerializerOptions json)
    {
        var strict = new JsonSerializerOptions(json) { RespectNullableAnnotations = true };
        ResourceMethod[] all = [.. type.GetMethods().Where(method => VerbOf(method) is "GET" or "POST" or "PUT" or "PATCH" or "DELETE").Select(method => new ResourceMethod(method, strict))];
        if (all.GroupBy(method => method.Verb).FirstOrDefault(same => same.Count(method => method.Takes(true)) > 1 || same.Count(method => method.Takes(false)) > 1) is { } twice)
            throw new InvalidOperationException($"{type.Name} may have one method for {twice.Key} with the parameter '{Id}' and one without");
        return all.Length > 0 ? all : throw new InvalidOperationException($"{type.Name} has no public method Get, Post, Put, Patch or Delete");
    }

    public bool Takes(bool hasId) => Array.Find(_parameters, parameter => parameter.Info.Name == Id) is { } id ? hasId || id.IsOptional : !hasId;

    /// <exception cref="OperationError">400: a value is missing, or is not of its type.</exception>
    public async ValueTask<object?[]> BindAsync(ResourceRequest request, CancellationToken cancellation)
    {
        var query = QueryHelpers.ParseNullableQuery(request.Target.Query);
        var arguments = new object?[_parameters.Length];
        foreach (var parameter in _parameters)
        {
            var name = parameter.Info.Name!;
            object? value = null;
            if (parameter.Type == typeof(CancellationToken)) value = cancellation;
            else if (parameter.Parse is null) value = await BodyAsync(request.Body, parameter.Type, cancellation).ConfigureAwait(false);
            else if ((name == Id ? request.Target.Id : (string?)query?.GetValueOrDefault(name)) is { } text)
                value = parameter.Parse(text) ?? throw OperationError.Bad($"'{name}' must be of the type {(Nullable.GetUnderlyingType(parameter.Type) ?? parameter.Type).Name}");
            if (value is null && !parameter.IsOptional) throw OperationError.Bad(parameter.Parse is null ? "The request needs a body" : $"'{name}' is required");
            arguments[parameter.Info.Position] = value ?? (parameter.Info.HasDefaultValue ? Type.Missing : null);
        }
        return arguments;
    }

    public Task<object?> CallAsync(object resource, object?[] arguments) => _result(_method.Invoke(resource, BindingFlags.DoNotWrapExceptions, null, arguments, null));

    private static string VerbOf(MethodInfo method) => (method.Name.EndsWith("Async", StringComparison.Ordinal) ? method.Name[..^5] : method.Name).ToUpperInvariant();

    private static Func<string, object?>? ParserOf(Type type) =>
        type.IsEnum ? text => Enum.TryParse(type, text, ignoreCase: true, out var value) && Enum.IsDefined(type, value) ? value : null
        : type.GetInterface(typeof(IParsable<>).Name) is null ? null : Generic<Func<string, object?>>(nameof(Parse), type);

    private static T Generic<T>(string name, Type argument) where T : Delegate =>
        typeof(ResourceMethod).GetMethod(name, BindingFlags.NonPublic | BindingFlags.Static)!.MakeGenericMethod(argument).CreateDelegate<T>();

    private static object? Parse<T>(string text) where T : IParsable<T> => T.TryParse(text, CultureInfo.InvariantCulture, out var value) ? value : null;

    private static async Task<object?> ResultAsync<T>(object? running) => await (running as Task<T> ?? ((ValueTask<T>)running!).AsTask()).ConfigureAwait(false);

    private static async Task<object?> EndAsync(object? running)
    {
        if (running is not null) await (running as Task ?? ((ValueTask)running).AsTask()).ConfigureAwait(false);
        return null;
    }

    /// <summary>Gives the dates and bytes of CBOR and MessagePack the forms that they have in JSON.</summary>
    private static ReadOnlySpan<byte> Plain(ReadOnlySpan<byte> json)
    {
        if (System.Text.Unicode.Utf8.IsValid(json)) return json;
        var (plain, copied) = (new ArrayBufferWriter<byte>(), 0);
        for (var reader = new Utf8JsonReader(json); reader.Read();)
        {
            if (!ExactValue.Is(ref reader)) continue;
            plain.Write(json[copied..(int)reader.TokenStartIndex]);
            using (var writer = new Utf8JsonWriter(plain)) JsonRecordWriter.WriteValue(ExactValue.Read(reader.ValueSpan), writer);
            copied = (int)reader.BytesConsumed;
        }
        plain.Write(json[copied..]);
        return plain.WrittenSpan;
    }

    private async ValueTask<object?> BodyAsync(IResourceBody body, Type type, CancellationToken cancellation)
    {
        if (type == typeof(byte[])) return (await body.ReadAsync(cancellation).ConfigureAwait(false)).ToArray();
        try
        {
            return body.ContentType is null ? null : JsonSerializer.Deserialize(Plain((await body.ReadJsonAsync(cancellation).ConfigureAwait(false)).Span), type, _json);
        }
        catch (JsonException failure)
        {
            throw OperationError.Bad($"The body is no {type.Name}: {failure.Message}");
        }
    }

    /// <param name="Parse">Reads a text, or gives null; null: the parameter is no plain value.</param>
    private sealed record Parameter(ParameterInfo Info, Func<string, object?>? Parse, bool IsOptional)
    {
        public Type Type => Info.ParameterType;
    }
}
