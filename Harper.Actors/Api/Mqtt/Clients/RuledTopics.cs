using System.Runtime.InteropServices;
using Harper.Actors.Mqtt.Topics;
using Harper.Actors.Operations;
using Harper.Core.Mqtt;
using Harper.Core.Permissions;
using Harper.Core.Schema;

namespace Harper.Actors.Mqtt.Clients;

/// <summary>Holds a session to its rules by row. It knows the records that the client was sent, because only of those may it hear that they are gone.</summary>
/// <param name="stored">See <see cref="SessionState.Shown"/>.</param>
internal sealed class RuledTopics(MqttBroker broker, Caller caller, bool isDurable, byte[]? stored)
{
    /// <summary>A durable session stores the list with each record that is new to it.</summary>
    private const int MostStored = 10_000, MostHeld = 100_000;

    private readonly HashSet<ulong> _shown = [.. MemoryMarshal.Cast<byte, ulong>(stored)];

    /// <summary>A later connection may have to send their deletes again.</summary>
    private readonly HashSet<ulong> _gone = [];

    /// <summary>The feeds ask <see cref="Sieve"/> on their own threads.</summary>
    private readonly Lock _gate = new();
    private volatile bool _isWalking;
    private RuledTable? _last;

    public enum Verdict { Nothing, Record, NewRecord, Delete }

    /// <summary>The client is being sent retained records, so it may come to hold any.</summary>
    public bool IsWalking { get => _isWalking; set => _isWalking = value; }

    /// <summary>False: the verdict on the publication would surely be to send nothing.</summary>
    public Func<Publication, bool> Sieve => field ??= MayConcern;

    /// <summary>Null: the caller reads every row.</summary>
    public static RowTest? RuleOf(MqttBroker broker, Caller caller, TopicTable table) =>
        caller.Rules?.On(table.Database, broker.Databases.Find(table.Database)?.Engine.Catalog.Find(table.Name) ?? table.Definition)?.Shown;

    /// <summary>Refuses a subscription that cannot follow the table under a rule.</summary>
    public static void Admit(MqttBroker broker, TopicTable table, bool isShared, bool isDurable)
    {
        var why = isShared ? "so a share of its publishes would go to nobody: subscribe without $share"
            : isDurable && broker.Refuses(table, TableFeature.StoredKeys) is not null ? "and no session may store its keys: begin a session that does not last"
            : null;
        if (why is not null) throw new MqttFault(MqttReason.NotAuthorized, $"This user reads '{table.Name}' under a rule by row, {why}");
    }

    public Verdict Judge(Publication publication, RowTest rule)
    {
        var passes = rule.Passes(publication.Judged);

        // A rule on the key alone can judge a delete too.
        if (!publication.IsRetained || rule.Attributes.All(name => name == publication.Table.Definition.PrimaryKey))
            return passes ? Verdict.Record : Verdict.Nothing;
        var topic = publication.TopicHash;
        using var alone = _gate.EnterScope();
        if (passes && !publication.IsDelete) return Show(topic);
        if (!_shown.Remove(topic)) return Verdict.Nothing;
        if (isDurable) _gone.Add(topic);
        return Verdict.Delete;
    }

    /// <param name="isSettled">The client has acknowledged all that it was sent.</param>
    public byte[]? ToStore(bool isSettled)
    {
        if (isSettled) _gone.Clear();
        return _shown.Count + _gone.Count == 0 ? null : MemoryMarshal.AsBytes<ulong>([.. _shown.Union(_gone)]).ToArray();
    }

    private bool MayConcern(Publication publication)
    {
        if (IsWalking || (publication.NeedsReading && !publication.ReadAsync(broker).IsCompletedSuccessfully)) return true;
        if (_last is not { } last || !ReferenceEquals(last.Table, publication.Table))
            _last = last = new(publication.Table, RuleOf(broker, caller, publication.Table));
        if (last.Rule?.Passes(publication.Judged) != false) return true;
        lock (_gate) return _shown.Contains(publication.TopicHash);
    }

    private Verdict Show(ulong topic)
    {
        if (_shown.Contains(topic)) return Verdict.Record;
        if ((isDurable ? MostStored : MostHeld) is var most && _shown.Count + _gone.Count >= most)
            throw new MqttFault(
                MqttReason.QuotaExceeded, $"This session follows at most {most} records under a rule by row: begin clean, and subscribe to fewer");
        _shown.Add(topic);
        return Verdict.NewRecord;
    }

    private sealed record RuledTable(TopicTable Table, RowTest? Rule);
}
