using Harper.Core.Agreement;
using Harper.Core.Identity;
using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

internal enum AdvisoryAction
{
    Lock,
    Try,
    Unlock,
    UnlockAll,
}

/// <summary>One of the functions of advisory locks.</summary>
internal sealed record AdvisoryFunction(string Name, AdvisoryAction Action, bool IsForSession, LockMode Mode)
{
    private static readonly Dictionary<string, AdvisoryFunction> ByName = (
        from function in (AdvisoryFunction[])
        [
            new("pg_advisory_lock", AdvisoryAction.Lock, IsForSession: true, LockMode.Exclusive),
            new("pg_try_advisory_lock", AdvisoryAction.Try, IsForSession: true, LockMode.Exclusive),
            new("pg_advisory_xact_lock", AdvisoryAction.Lock, IsForSession: false, LockMode.Exclusive),
            new("pg_try_advisory_xact_lock", AdvisoryAction.Try, IsForSession: false, LockMode.Exclusive),
            new("pg_advisory_unlock", AdvisoryAction.Unlock, IsForSession: true, LockMode.Exclusive),
        ]
        from each in (AdvisoryFunction[])[function, function with { Name = function.Name + "_shared", Mode = LockMode.Share }]
        select each).Append(new("pg_advisory_unlock_all", AdvisoryAction.UnlockAll, IsForSession: true, LockMode.Exclusive)).ToDictionary(each => each.Name);

    public static AdvisoryFunction? Find(string name) => ByName.GetValueOrDefault(name);

    public WantedLock LockOf(DatabaseName database, long[] numbers) => new(
        numbers is [var high, var low] ? new(database, "", LockKind.Pair, (ulong)(high << 32) | (uint)low)
            : new(database, "", LockKind.Number, (ulong)numbers[0]),
        Mode);

    /// <summary>The call becomes a sub-select, because only rows can be waited for.</summary>
    public Typed Lower(int at, Typed[] arguments, PgLowering statement)
    {
        var isRightCount = Action == AdvisoryAction.UnlockAll ? arguments is [] : arguments.Length is 1 or 2;
        var numbers = Array.ConvertAll(arguments, argument => statement.TryConvert(argument, arguments.Length == 1 ? PgType.Int8 : PgType.Int4));
        if (!isRightCount || numbers.Contains(null)) throw PgLowering.Undefined(at, Name, Array.ConvertAll(arguments, argument => argument.Type));
        var tellsOutcome = Action is AdvisoryAction.Try or AdvisoryAction.Unlock;
        statement.LockCalls++;
        var call = new Provided(scope =>
        {
            scope.Run.TakesLocks = true;
            scope.State.VolatileCalls++;
            var given = ListedRows.Computing([new Literal(at, true), .. numbers.Select(number => number!.Value)], scope);
            return new MadeRows([MadeRows.Ordinal], 1, () => given.ReadAsync().Select(CallAsync));
        });
        return new Typed(new SubQuery(QueryParser.AllOf(at, call), SubQueryKind.Value).Of(at), tellsOutcome ? PgType.Bool : PgType.Void);

        async ValueTask<object?[]> CallAsync(object?[] row, CancellationToken cancellation)
        {
            var values = row[1..(1 + numbers.Length)];
            if (values.Contains(null)) return [null];
            var locks = statement.Context.Locks ?? throw PgError.NotServed($"{Name} in this place", at: at);
            var outcome = await locks.CallAsync(this, Array.ConvertAll(values, value => PgValue.Long(value!))).ConfigureAwait(false);
            return [tellsOutcome ? outcome : ""];
        }
    }
}
