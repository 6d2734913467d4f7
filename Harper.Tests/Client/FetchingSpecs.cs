using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using Harper.Client;
using Harper.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Harper.Tests.Client;

/// <summary>No operator of the framework takes all that a query finds without a notice.</summary>
[Collection(nameof(ClientNode))]
[Slow]
public sealed class FetchingSpecs(ClientNode node)
{
    [Fact]
    public void The_generated_operators_should_be_those_of_the_framework()
    {
        var (file, source) = (Path.Combine(Repository.Root, "Harper.Client", "Linq", "ProgramOperators.g.cs"), ProgramOperatorSource.Write());
        if (Environment.GetEnvironmentVariable("HARPER_WRITE_DOCS") == "1") File.WriteAllText(file, source);
        Assert.Equal(source, File.ReadAllText(file));
    }

    /// <summary>The compiler chooses each overload, as in a program. Arguments are such that no node can run them.</summary>
    [Fact]
    public async Task Every_operator_should_run_on_the_node_or_give_a_notice()
    {
        var operators = typeof(AsyncEnumerable).GetMethods().Where(method => method.IsDefined(typeof(ExtensionAttribute)) && method.Name is not ['T', 'o', ..])
            .Select(method => method.IsGenericMethod ? method.MakeGenericMethod([.. method.GetGenericArguments().Select(_ => typeof(Dog))]) : method)
            .SelectMany(method => (string[])(method.IsGenericMethod ? ["table", "query"] : ["numbers"]), (method, source) => (Method: method, Source: source))
            .ToList();
        var program = new Compiler().Build($$"""
            #nullable disable warnings
            using Harper.Client;
            static class Calls
            {
                static async Task EndAsync<T>(IAsyncEnumerable<T> elements) => await elements.ToListAsync();
                static async Task EndAsync<T>(ValueTask<T> result) => await result;
                public static Func<object?[], Task>[] Of(IQuery<Harper.Tests.Client.Dog> table, INodeQuery<Harper.Tests.Client.Dog> query) =>
                    [{{string.Join(",\n", operators.Select(one => $"given => EndAsync({CallOf(one.Method, one.Source)})"))}}];
            }
            """);
        List<string> notices = [], silent = [];
        var dogs = node.Noting(notices).Table<Dog>((await node.NewTableAsync<Dog>(Way.InProcess)).Name);
        var calls = (Func<object?[], Task>[])Compiler.Load(program).GetType("Calls")!.GetMethod("Of")!.Invoke(null, [dogs, dogs])!;
        foreach (var ((method, source), call) in operators.Zip(calls))
        {
            notices.Clear();
            var parameters = method.GetParameters()[1..];
            await Record.ExceptionAsync(() => call([.. parameters.Select(parameter => ArgumentFor(parameter.ParameterType))]));
            var isOnNode = typeof(NodeResults).GetMethods().Concat(typeof(NodeQueries).GetMethods()).Any(own => own.Name == method.Name
                && own.GetParameters().Skip(1).Select(one => one.ParameterType).SequenceEqual(parameters.Select(one => one.ParameterType)));
            if (notices.Count != (isOnNode ? 0 : 1)) silent.Add($"{source}: {method} gave {notices.Count} notices");
        }
        Assert.True(operators.Count > 250 && silent.Count == 0, string.Join('\n', silent));
    }

    [Fact]
    public async Task A_host_should_log_each_notice_once_and_none_for_what_is_meant()
    {
        var (name, log) = ((await node.NewTableAsync<Dog>(Way.Network)).Name, new Warnings());
        await using var services = new ServiceCollection().AddSingleton<ILoggerFactory>(log)
            .AddHarperClient(options => (options.Urls, options.Username, options.Password) = ([ClientNode.Url], "admin", SecuredNode.Password))
            .BuildServiceProvider();
        var dogs = services.GetRequiredService<HarperClient>().Table<Dog>(name);
        await dogs.AsAsyncEnumerable().Reverse().CountAsync();
        await dogs.ToDictionaryAsync(dog => dog.Id!);
        for (var round = 0; round < 2; round++) await dogs.Union(dogs).CountAsync();
        Assert.StartsWith($"HARPER001: Union runs in the program, and fetches all that the query finds in data.{name}.", Assert.Single(log));
    }

    private static string CallOf(MethodInfo method, string source)
    {
        var parameters = method.GetParameters();
        var receiver = source == "numbers" ? $"table.Select(dog => ({NameOf(parameters[0].ParameterType.GenericTypeArguments[0])})dog.Age)" : source;
        var generics = method.IsGenericMethod ? $"<{string.Join(", ", method.GetGenericArguments().Select(NameOf))}>" : "";
        var arguments = parameters.Skip(1).Select((parameter, place) => $"{parameter.Name}: ({NameOf(parameter.ParameterType)})given[{place}]!");
        return $"{receiver}.{method.Name}{generics}({string.Join(", ", arguments)})";
    }

    private static string NameOf(Type type) =>
        !type.IsGenericType ? type.FullName! : $"{type.Namespace}.{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>";

    private static object? ArgumentFor(Type type) => type switch
    {
        _ when type.GetMethod("Invoke") is { } invoke =>
            Expression.Lambda(type, Expression.Default(invoke.ReturnType), invoke.GetParameters().Select(one => Expression.Parameter(one.ParameterType)))
                .Compile(),
        _ when type == typeof(IAsyncEnumerable<Dog>) => new[] { new Dog("other") }.ToAsyncEnumerable(),
        _ when type == typeof(IComparer<Dog>) => Comparer<Dog>.Create((_, _) => 0),
        _ when type == typeof(IEqualityComparer<Dog>) => EqualityComparer<Dog>.Default,
        _ when type == typeof(Range) => 1..3,
        _ when type == typeof(int) => 1,
        _ => type.IsValueType ? Activator.CreateInstance(type) : null,
    };

    private sealed class Warnings : List<string>, ILoggerFactory, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Add(formatter(state, exception));

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose() => Clear();
    }
}
