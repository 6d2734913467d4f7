using Harper.Core.Sql.Nesting;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

/// <summary>What a statement may do with replication slots.</summary>
internal interface ISlotControl
{
    Task<List<SlotStatus>> ListAsync();

    Task<Lsn> CurrentLsnAsync();

    Task<Lsn> CreateAsync(string name, string plugin, bool isTemporary);

    Task<Lsn> AdvanceAsync(string name, Lsn to);

    Task DropAsync(string name, bool waits);
}

/// <summary>The functions of replication slots. They wait for the leader, so each call becomes a subquery.</summary>
internal static class SlotFunctions
{
    private const string Create = "pg_create_logical_replication_slot", Advance = "pg_replication_slot_advance", Drop = "pg_drop_replication_slot";

    public static bool Has(string name) => name is Create or Advance or Drop or "pg_current_wal_lsn" or "pg_current_wal_flush_lsn";

    public static Typed Lower(int at, string name, Typed[] arguments, PgLowering statement)
    {
        var (least, most, result) = name switch
        {
            Create => (2, 3, PgType.RecordOf([("slot_name", PgType.Text), ("lsn", PgType.Text)])),
            Advance => (2, 2, PgType.RecordOf([("slot_name", PgType.Text), ("end_lsn", PgType.Text)])),
            Drop => (1, 1, PgType.Void),
            _ => (0, 0, PgType.Text),
        };
        var converted = arguments.Select((argument, place) => statement.TryConvert(argument, place < 2 ? PgType.Text : PgType.Bool)).ToList();
        if (arguments.Length < least || arguments.Length > most || converted.Contains(null))
            throw PgLowering.Undefined(at, name, Array.ConvertAll(arguments, argument => argument.Type));

        // A call with an effect must not be evaluated for a row that the statement discards.
        var hasEffect = least > 0;
        if (hasEffect) statement.LockCalls++;
        converted.Add(Typed.Of(at, false, PgType.Bool));
        var call = new Provided(scope =>
        {
            scope.Run.TakesLocks |= hasEffect;
            if (hasEffect) scope.State.VolatileCalls++;
            if (hasEffect) scope.State.CallsWithSideEffects++;
            var given = ListedRows.Computing([.. converted.Select(argument => argument!.Value)], scope);
            return new MadeRows([MadeRows.Ordinal], 1, () => given.ReadAsync().Select(async (object?[] row, CancellationToken _) =>
                new[] { await CallAsync(name, row[..converted.Count], PgContext.Of(scope.Run)).ConfigureAwait(false) }));
        });
        return new Typed(new SubQuery(QueryParser.AllOf(at, call), SubQueryKind.Value).Of(at), result);
    }

    private static async Task<object?> CallAsync(string name, object?[] arguments, PgContext context)
    {
        if (Array.Exists(arguments, argument => argument is null)) return null;
        var slots = context.Sessions?.Slots ?? throw PgError.NotServed($"{name} in this place");
        switch (name)
        {
            case Create:
                return RowOf(await slots.CreateAsync(Text(0), Text(1), isTemporary: arguments[2] is true).ConfigureAwait(false));
            case Advance:
                return RowOf(await slots.AdvanceAsync(Text(0), Lsn.Parse(Text(1))).ConfigureAwait(false));
            case Drop:
                await slots.DropAsync(Text(0), waits: false).ConfigureAwait(false);
                return "";
            default:
                return (await slots.CurrentLsnAsync().ConfigureAwait(false)).ToString();
        }

        string Text(int place) => PgValue.Text(arguments[place]!);

        object?[] RowOf(Lsn lsn) => [Text(0), lsn.ToString()];
    }
}
