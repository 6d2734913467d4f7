using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Harper.Actors.Callers;
using Harper.Actors.Data;
using Harper.Actors.Operations;
using Harper.Core.Keys;
using Harper.Core.Operations;
using Harper.Core.Permissions;
using Harper.Core.Queries;
using Harper.Core.Reading;
using Harper.Core.Residency;
using Harper.Core.Rest;
using Harper.Core.Schema;
using Harper.Core.Search;
using Harper.Core.Transactions;

namespace Harper.Actors.Resources;

/// <summary>What a subscription asks for: a table, one record, the records whose keys begin alike, or the result of a query.</summary>
internal sealed class SubscribedQuery(DataSession reader, TableAccess table, RecordQuery query)
{
    private readonly KeyName? _key;
    private readonly (string Text, RecordKey Stored)? _prefix;
    private readonly RecordKey[] _otherKeys = [];

    /// <summary>Asks for the record or the records that a URL names.</summary>
    public SubscribedQuery(DataSession reader, TableAccess table, RecordQuery query, ResourceTarget target)
        : this(reader, table, query, target.IsCollection ? default(KeyName?) : PathKey.Parse(target.Id!, table.Definition),
            target.IsCollection ? target.Id : null)
    {
    }

    public SubscribedQuery(DataSession reader, TableAccess table, RecordQuery query, KeyName? key, string? prefix) : this(reader, table, query)
    {
        _key = key;
        if (key is { } name) _otherKeys = [.. table.Definition.OtherKeysOf(name).Where(other => !other.IsRounded).Select(other => other.Key)];
        if (prefix is not null) _prefix = (prefix, KeyCodec.FromText(prefix));
    }

    public DataSession Reader => reader;

    public TableAccess Table => table;

    public string? After => query.After;

    /// <summary>Hears that earlier events may be missing, because the search for them has met its limit, or the end of what the log has.</summary>
    public Action<string>? Warn { get; set; }

    /// <summary>The reader gets messages too. One that keeps a result by the events of a search would take them for records.</summary>
    public bool TakesMessages { get; init; } = true;

    /// <summary>A key whose record stands in place of the one that is asked for, as soon as there is one.</summary>
    public KeyName? Rather { get; init; }

    public bool HasCondition => query.Condition is not null;

    /// <summary>Whether a record is in the result depends on the records before it.</summary>
    public bool IsWindow => _key is null && (query.Limit is not null || query.Offset > 0);

    /// <summary>Records that the reader does not hold come before its own.</summary>
    public bool HasOffset => query.Offset > 0;

    /// <summary>The table as it is now.</summary>
    public TableDefinition Definition => table.Database.Engine.Catalog.FindSame(table.Definition)
        ?? throw OperationError.NotFound($"Table '{this}' was dropped");

    /// <summary>The rows that exist for the reader while the table is so defined; null: all.</summary>
    public RowTest? RuleUnder(TableDefinition definition) => reader.Caller.Rules?.On(table.Database.Engine.Catalog, definition)?.Shown;

    /// <summary>The keys under which the one record may lie; null: the reader asks for more than one.</summary>
    public IEnumerable<RecordKey>? OnlyKeys => _key is { } name ? _otherKeys.Prepend(name.Key).Append(Rather?.Key ?? name.Key).Distinct() : null;

    /// <summary>The only key that concerns the reader, or the beginning of those that do.</summary>
    public async ValueTask<(ReadOnlyMemory<byte> Bytes, bool IsExact)> KeysAsync(CancellationToken cancellation)
    {
        if (_key is not { } name) return (_prefix?.Stored.Bytes ?? default, false);
        if (_otherKeys.Length == 0) return (name.Key.Bytes, true);
        using var session = reader.Beside();
        var found = await session.FindAsync(session.Table(table.DatabaseName, table.Definition.Name, Grants.Read), name, cancellation).ConfigureAwait(false);
        return (found?.Key.Span.ToArray() ?? name.Key.Bytes, true);
    }

    public bool Concerns(in Change change) =>
        change.Table == table.Definition.Name && (_key is not { } only || change.Key == only.Key || change.Key == Rather?.Key
            || _otherKeys.Contains(change.Key))
        && (_prefix is not { } prefix || change.Key.Span.StartsWith(prefix.Stored.Span));

    /// <summary>
    /// See <see cref="EventMarks.Basis"/>. A table that is this node's alone has other records at every other node, and one that was dropped and made again
    /// has none of its former ones.
    /// </summary>
    public double BasisOf(TableDefinition definition)
    {
        var readable = table.Permission.Attributes?.Select(attribute => attribute.Key).Where(table.MayRead).Order(StringComparer.Ordinal).Prepend("only");
        var computed = definition.Derived.Items.Where(each => each.Relationship is null).Select(each => $"{each.Name}={each.Expression}");
        var here = definition.IsThinned || definition.Replicate == false ? $"{table.Database.Engine.Positions.Incarnation:N}" : "";
        var text = string.Join('\n', (readable ?? []).Concat(computed)) + here + (RuleUnder(definition) is { } rule ? $"{RowRights.HashOf(rule)}" : "");
        foreach (var field in FullTextFields.Of(definition).Where(field => ConditionParser.Attributes(query.Condition).Contains(field.Name)))
            text += $"\n{string.Join('+', field.Sources)}";
        if (definition.Began > 0) text += $"\n{BitConverter.DoubleToInt64Bits(definition.Began)}";
        return text.Length == 0 ? 0 : EventMarks.Of(StableHash.Of(text));
    }

    /// <summary>Applies the query to the records as they are now.</summary>
    public Reading Open(ExpiryWatch? watch = null)
    {
        var session = reader.Beside();
        try
        {
            session.Watch = watch;
            session.FollowsChanges = true;
            session.Seen = SessionReads.OfSubscriber(table.Database.Engine.Catalog) ?? session.Seen;
            var access = session.Table(table.DatabaseName, table.Definition.Name, Grants.Read);
            var search = new QueryBinding(access.DatabaseName, access.Definition, session).Bind(query);
            return new Reading(session, access, TableReading.Below(_prefix?.Text, access, search), query.Select, _key) { Rather = Rather };
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    public override string ToString() => $"{table.DatabaseName}.{table.Definition.Name}";

    /// <summary>The query over one snapshot.</summary>
    internal sealed class Reading(DataSession session, TableAccess access, SearchQuery search, Selection? select, KeyName? onlyKey) : IDisposable
    {
        private RelatedRecords? _related;

        public DataSession Session => session;

        /// <inheritdoc cref="SubscribedQuery.Rather"/>
        public KeyName? Rather { get; init; }

        public IReadView View { get; } = ((IQueryScope)session).ViewWithHiddenRows(access.DatabaseName);

        public TableAccess Table => access;

        public TableDefinition Definition => access.Definition;

        /// <summary>That of the query, without the rule.</summary>
        public SearchCondition? Condition => search.Condition;

        /// <inheritdoc cref="TableAccess.Readable"/>
        public ImmutableArray<string>? Readable => access.Readable;

        public bool Selects => select is not null;

        /// <summary>The query has a condition or a selection, or its reader a rule by row.</summary>
        public bool LooksInside => Selects || search.Condition is not null || access.Rule is not null;

        public SelectionWriter Writer { get; } = new(select, access.DatabaseName, access.Definition, access.Readable, session);

        /// <summary>The tables that the query reads through relationships, and those into which their rules look.</summary>
        public ImmutableArray<TableAccess> Related() =>
        [
            .. QueryReach.Of(access.DatabaseName, access.Definition, search, Writer.Selection, session).SelectMany(step => step.All())
                .Select(step => session.Table(step.Relationship.Database, step.Relationship.Table, Grants.Read))
                .SelectMany(related => LookedInto(related).Prepend(related)),
        ];

        public ValueTask<VisibleRecord?> ReadAsync(RecordKey key, CancellationToken cancellation) => session.FindAsync(access, key, cancellation);

        /// <summary>The record as <see cref="Writer"/> needs it; null: there is none, or it does not match.</summary>
        public async ValueTask<VisibleRecord?> IfFoundAsync(VisibleRecord? record, CancellationToken cancellation)
        {
            if (record is not { } present || !session.Shows(access, present)) return null;
            await PrepareAsync(present, search.Condition, cancellation).ConfigureAwait(false);
            return search.Condition?.Matches(present.Record) == false ? null : session.TextsOf(access)?.WithTexts(present) ?? present;
        }

        /// <summary>The whole result, each record as <see cref="Writer"/> needs it, and whether it is the last.</summary>
        public async IAsyncEnumerable<(VisibleRecord Record, bool IsLast)> AllAsync([EnumeratorCancellation] CancellationToken cancellation)
        {
            if (onlyKey is { } key)
            {
                var stored = Rather is { } first ? await session.FindAsync(access, first, cancellation).ConfigureAwait(false) : null;
                stored ??= await session.FindAsync(access, key, cancellation).ConfigureAwait(false);
                if (await IfFoundAsync(stored, cancellation).ConfigureAwait(false) is { } one) yield return (one, true);
                yield break;
            }

            using var records = session.Search(access, search, Writer, cancellation);
            for (var hasMore = await records.MoveNextAsync().ConfigureAwait(false); hasMore;)
            {
                // The cursor uses the memory of a record again when it moves on.
                var record = records.Current.Copy();
                hasMore = await records.MoveNextAsync().ConfigureAwait(false);
                await PrepareAsync(record, null, cancellation).ConfigureAwait(false);
                yield return (session.TextsOf(access)?.WithTexts(record) ?? record, !hasMore);
                session.RenewDeadline();
            }
        }

        public void Dispose() => session.Dispose();

        private static IEnumerable<TableAccess> LookedInto(TableAccess table) =>
            from path in (table.Rule?.ScopedParts ?? []).OfType<RowTest.Related>()
            let other = table.Database.Engine.Catalog.Find(path.Hop.Table)
            where other is not null
            select new TableAccess(table.Database, other, new Caller(null, SuperUser: true));

        private ValueTask PrepareAsync(VisibleRecord record, SearchCondition? condition, CancellationToken cancellation) =>
            (_related ??= RelatedRecords.Of(session, access, search, Writer)).PrepareAsync(record, condition, cancellation);
    }
}
