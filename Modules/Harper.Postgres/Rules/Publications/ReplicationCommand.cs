using System.Text.RegularExpressions;
using Harper.Core.Operations;
using Harper.Core.Sql.Syntax;

namespace Harper.Core.Sql.Postgres;

internal enum SlotSnapshot { Export, Use, Nothing }

/// <summary>SET TRANSACTION SNAPSHOT, for a snapshot that CREATE_REPLICATION_SLOT has exported.</summary>
internal sealed record ImportSnapshot(string Name) : PgStatement
{
    public const string Prefix = "slot-";

    public static ImportSnapshot? Parse(PgTokens tokens) =>
        tokens[2].Value.StartsWith(Prefix, StringComparison.Ordinal) && tokens.Take("transaction", "snapshot") ? new(tokens.Text()) : null;
}

/// <summary>A command of the streaming replication protocol.</summary>
internal abstract partial record ReplicationCommand : PgStatement
{
    /// <summary>Returns null for SQL.</summary>
    public static ReplicationCommand? Parse(string text)
    {
        if (!Keyword().IsMatch(text)) return null;

        // An LSN is not a token of SQL.
        var tokens = new PgTokens(BareLsn().Replace(text, "'$0'", count: 1));
        ReplicationCommand command = tokens.Take().Value switch
        {
            "identify_system" => new IdentifySystem(),
            "create_replication_slot" => ParseCreate(tokens),
            "drop_replication_slot" => new DropSlot(tokens.Label().Value, tokens.Take("wait")),
            "start_replication" => ParseStart(tokens),
            var other => throw PgError.NotServed(other.ToUpperInvariant(), "only logical replication with pgoutput is available"),
        };
        tokens.Take(";");
        return tokens.IsAtEnd ? command with { Text = text } : throw tokens.Unexpected();
    }

    public static OperationError Physical() => PgError.NotServed("physical replication", "use a logical slot, and connect with replication=database");

    private static CreateSlot ParseCreate(PgTokens tokens)
    {
        var (name, isTemporary) = (tokens.Label().Value, tokens.Take("temporary"));
        if (!tokens.Take("logical")) throw Physical();
        var create = new CreateSlot(name, isTemporary, tokens.Label().Value, SlotSnapshot.Export);
        var options = ParseOptions(tokens);
        while (!tokens.IsAtEnd) options.Add((tokens.Label().Value, "true"));
        foreach (var (option, value) in options)
        {
            create = (option, value) switch
            {
                ("snapshot", "export") or ("export_snapshot", _) => create with { Snapshot = SlotSnapshot.Export },
                ("snapshot", "use") or ("use_snapshot", _) => create with { Snapshot = SlotSnapshot.Use },
                ("snapshot", "nothing") or ("noexport_snapshot", _) => create with { Snapshot = SlotSnapshot.Nothing },

                // No transaction is ever prepared.
                ("two_phase", _) => create,
                _ => throw Unrecognized(option, value),
            };
        }

        return create;
    }

    private static StartReplication ParseStart(PgTokens tokens)
    {
        var slot = tokens.Take("slot") ? tokens.Label().Value : throw Physical();
        if (!tokens.Take("logical")) throw Physical();
        var start = new StartReplication(slot, Lsn.Parse(tokens.Text()), [], IsBinary: false);
        foreach (var (option, value) in ParseOptions(tokens))
        {
            start = (option, value) switch
            {
                ("publication_names", _) => start with { Publications = PgNames.Split(value, ',') },
                ("binary", _) => start with { IsBinary = PgText.Truth(value) },

                // These permit messages that are never sent.
                ("proto_version", "1" or "2" or "3" or "4") or ("streaming" or "two_phase" or "messages", _) or ("origin", "any") => start,
                _ => throw Unrecognized(option, value),
            };
        }

        return start.Publications is [] ? throw PgError.BadArgument("publication_names parameter missing") : start;
    }

    private static List<(string Name, string Value)> ParseOptions(PgTokens tokens) =>
        tokens.Is("(") ? tokens.Enclosed(() => (tokens.Label().Value, tokens.IsAny(",", ")") ? "true" : tokens.Take().Value)) : [];

    private static OperationError Unrecognized(string option, string value) =>
        PgError.NotServed($"the replication option {SqlText.Short(option)} = {SqlText.Short(value)}");

    [GeneratedRegex(@"^\s*(IDENTIFY_SYSTEM|(CREATE|DROP|READ|ALTER)_REPLICATION_SLOT|START_REPLICATION|BASE_BACKUP|TIMELINE_HISTORY)\b")]
    private static partial Regex Keyword();

    [GeneratedRegex(@"(?<=\s)[0-9A-Fa-f]{1,8}/[0-9A-Fa-f]{1,8}\b")]
    private static partial Regex BareLsn();

    public sealed record IdentifySystem : ReplicationCommand;

    public sealed record CreateSlot(string Name, bool IsTemporary, string Plugin, SlotSnapshot Snapshot) : ReplicationCommand;

    public sealed record DropSlot(string Name, bool Waits) : ReplicationCommand;

    public sealed record StartReplication(string Slot, Lsn Start, string[] Publications, bool IsBinary) : ReplicationCommand;
}
