using System.Reflection;
using System.Reflection.Emit;
using System.Text.RegularExpressions;
using Harper.Actors.Peers;
using Harper.Core.Commit;
using Harper.Core.Sessions;
using Harper.Tests.Support;
using Xunit;

namespace Harper.Tests.Architecture;

/// <summary>The rules of docs/internals/sessions.md: who may write a session's state, and where a dialect may be named.</summary>
[Slow]
public sealed partial class SessionShapeSpecs
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    private static readonly Type[] States = [typeof(ReceivingState), typeof(SendingState)];

    [Fact]
    public void A_part_of_a_sessions_state_should_be_written_only_by_its_owner()
    {
        var owners = States.SelectMany(Writable).ToDictionary(property => (MethodBase)property.SetMethod!, OwnerOf);
        Assert.DoesNotContain(owners, owner => owner.Value is null);
        var strangers =
            from call in CallsOf([.. owners.Keys])
            where call.Caller != owners[call.Called] && call.Caller != call.Called.DeclaringType && !States.Contains(call.Caller)
            select $"{call.Caller.Name} calls {call.Called.DeclaringType!.Name}.{call.Called.Name}";
        Assert.Empty(strangers);
    }

    [Fact]
    public void One_class_of_the_sessions_should_build_the_stored_cursor() => Assert.Equal(
        [typeof(OriginalCursor)],
        CallsOf(typeof(PositionUpdate.Cursor).GetConstructors()).Select(call => call.Caller)
            .Where(caller => caller.Namespace == typeof(ReceivingState).Namespace).Distinct());

    [Fact]
    public void Shared_code_should_ask_the_dialect_instead_of_testing_the_kind_of_a_peer() =>
        Assert.Empty(Lines(KindTest(), file => !file.Contains("/Dialects/") && !file.Contains("/Released/"), "Harper.Core/Replication/Sessions/", "Harper.Actors/"));

    [Fact]
    public void The_code_by_which_ours_copy_from_each_other_should_name_no_release_of_the_original() => Assert.Empty(Lines(
        Release(), file => !file.Contains("/Dialects/") || file.Contains("/Ours/"),
        "Harper.Core/Replication/Sessions/Receiving/", "Harper.Core/Replication/Sessions/Sending/", "Harper.Core/Replication/Sessions/Dialects/", "Harper.Actors/Cluster/Subscriptions/",
        "Harper.Actors/Cluster/Apply/"));

    private static IEnumerable<string> Lines(Regex pattern, Func<string, bool> counts, params string[] folders) =>
        from path in Repository.Sources()
        let file = Repository.Relative(path)
        where folders.Any(folder => file.StartsWith(folder, StringComparison.Ordinal)) && counts(file)
        from line in File.ReadLines(path)
        where pattern.IsMatch(line)
        select $"{file}: {line.Trim()}";

    /// <summary>The properties of a state and of its parts, without those of the records that only gather the parts of the dialects.</summary>
    private static IEnumerable<PropertyInfo> Writable(Type state)
    {
        var properties = state.GetProperties(Declared).Where(property => property.SetMethod is not null).ToList();
        var parts = properties.Select(property => property.PropertyType)
            .Where(type => type is { IsClass: true, IsPublic: false } && type.Namespace == state.Namespace);
        return parts.SelectMany(Writable).Concat(state == typeof(ReceivingDialectStates) || state == typeof(SendingDialectStates) ? [] : properties);
    }

    private static Type? OwnerOf(PropertyInfo property) =>
        (property.GetCustomAttribute<WrittenByAttribute>() ?? property.DeclaringType!.GetCustomAttribute<WrittenByAttribute>())?.Owner;

    /// <summary>Reads the calls from the compiled code of the core and of the sessions' actors. A lambda counts for the class that it stands in.</summary>
    private static IEnumerable<(Type Caller, MethodBase Called)> CallsOf(MethodBase[] targets)
    {
        var actors = typeof(ReceivingConnectionActor).Assembly.GetTypes()
            .Where(type => type.Namespace is "Harper.Actors.Peers" or "Harper.Actors.Subscriptions" or "Harper.Actors.Apply");
        return
            from type in typeof(ReceivingState).Assembly.GetTypes().Concat(actors)
            from method in type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared))
            from token in CalledTokens(method.GetMethodBody()?.GetILAsByteArray() ?? [])
            let called = Resolve(method.Module, token)
            where called is not null && targets.Contains(called)
            select (Outermost(type), called);

        MethodBase? Resolve(Module module, int token) =>
            module == targets[0].Module ? Array.Find(targets, target => target.MetadataToken == token) : Referred(module, token);
    }

    /// <summary>Operands are not skipped, so some of these numbers are no tokens. Those name no target.</summary>
    private static IEnumerable<int> CalledTokens(byte[] code) => Enumerable.Range(0, Math.Max(0, code.Length - 4))
        .Where(at => code[at] == OpCodes.Call.Value || code[at] == OpCodes.Callvirt.Value || code[at] == OpCodes.Newobj.Value)
        .Select(at => BitConverter.ToInt32(code, at + 1));

    private static MethodBase? Referred(Module module, int token)
    {
        const int MemberReference = 0x0A;
        try
        {
            return token >> 24 == MemberReference ? module.ResolveMethod(token) : null;
        }
        catch (Exception error) when (error is ArgumentException or BadImageFormatException)
        {
            // The number is no token, or names a member of a generic type.
            return null;
        }
    }

    private static Type Outermost(Type type) => type.DeclaringType is { } outer ? Outermost(outer) : type;

    [GeneratedRegex(@"PeerKind\.(Ours|Original)|\bDialect\.(Ours|Original4|V5)\b|\.IsOurs\b|\.V5\b|\bis (not )?(ReceivingFrom|SendingTo|StreamTo)")]
    private static partial Regex KindTest();

    /// <summary>The name of the released type <see cref="V5Handover"/> is allowed.</summary>
    [GeneratedRegex(@"\bv5\b|V5(?!Handover)|4\.7|Original4")]
    private static partial Regex Release();
}
