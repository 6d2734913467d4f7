using System.Globalization;
using Harper.Core.Schema;

namespace Harper.Core.Sql.Postgres;

/// <summary>Makes and changes sequences.</summary>
internal sealed class SequenceEdits(SchemaDraft draft)
{
    public static bool CanCount(ColumnType type) => type is { IsArray: false, Family: TypeFamily.SmallInt or TypeFamily.Integer or TypeFamily.BigInt };

    public void Create(string name, PgSequenceOptions options) =>
        draft.Put(Changed(new SequenceDeclaration(draft.Free(name), draft.NewId()), options, isNew: true));

    public void Change(string name, PgSequenceOptions options)
    {
        if (options.Owner is not null && IsOfIdentity(name)) throw PgError.Of(PgError.NotServedState, "cannot change ownership of identity sequence");
        draft.Put(Changed(draft.Schema.Sequence(name)!, options, isNew: false));
    }

    /// <summary>Makes the sequence of a serial or an identity, and returns its name.</summary>
    public string CreateFor(string table, ColumnDeclaration column, PgSequenceOptions options)
    {
        if (!CanCount(column.Type)) throw PgError.BadArgument("identity column type must be smallint, integer, or bigint");
        var name = draft.Beside(table, options.Name?[^1].Value
            ?? ObjectNames.Chosen(draft.Short(table), [column.Name], "seq", taken => draft.KindOf(draft.Beside(table, taken)) is not null));
        var type = PgColumnTypes.TypeOf(column.Type, draft.Database);
        if (options.Type is { } given && given.Oid != type.Oid)
            throw PgError.Syntax("conflicting or redundant options: an identity has the type of its column, so leave out AS");
        Create(name, options with { Type = type, Owner = null });
        draft.Put(draft.Schema.Sequence(name)! with { Owner = new(table, column.Name) });
        return name;
    }

    /// <summary>The sequences from which the default of a column draws.</summary>
    public static IEnumerable<string> UsedBy(ColumnDeclaration column) =>
        column.Default is { } text ? new StoredText(text).Sequences.Select(one => one.Name) : column.Sequence is { } own ? [own] : [];

    public void Rename(string name, string to)
    {
        draft.Schema = draft.Schema.RenameSequence(name, draft.Free(to));
        foreach (var (table, column) in draft.Schema.TablesDrawingFrom(name).SelectMany(table => table.Columns.Select(column => (table.Name, column))).ToList())
        {
            if (column.Default is { } text && UsedBy(column).Contains(name))
                draft.Put(table, column with { Default = new StoredText(text).WithSequence(name, to) });
        }
    }

    public bool IsOfIdentity(string name) =>
        draft.Schema.TablesDrawingFrom(name).SelectMany(table => table.Columns).Any(column => column.Sequence == name && column.Identity != IdentityKind.None);

    private static (long Least, long Most) RangeOf(TypeFamily type) => PgColumnTypes.TypeOf(new ColumnType(type), "").Range;

    private static void Check(SequenceDeclaration sequence)
    {
        var ((least, most), type) = (RangeOf(sequence.Type), new ColumnType(sequence.Type));
        FormattableString? problem = sequence switch
        {
            { Increment: 0 } => $"INCREMENT must not be zero",
            _ when sequence.Most < least || sequence.Most > most => $"MAXVALUE ({sequence.Most}) is out of range for sequence data type {type}",
            _ when sequence.Least < least || sequence.Least > most => $"MINVALUE ({sequence.Least}) is out of range for sequence data type {type}",
            _ when sequence.Least >= sequence.Most => $"MINVALUE ({sequence.Least}) must be less than MAXVALUE ({sequence.Most})",
            _ when sequence.Start < sequence.Least => $"START value ({sequence.Start}) cannot be less than MINVALUE ({sequence.Least})",
            _ when sequence.Start > sequence.Most => $"START value ({sequence.Start}) cannot be greater than MAXVALUE ({sequence.Most})",
            _ when sequence.RestartsWith < sequence.Least => $"RESTART value ({sequence.RestartsWith}) cannot be less than MINVALUE ({sequence.Least})",
            _ when sequence.RestartsWith > sequence.Most => $"RESTART value ({sequence.RestartsWith}) cannot be greater than MAXVALUE ({sequence.Most})",
            { Cache: <= 0 } => $"CACHE ({sequence.Cache}) must be greater than zero",
            _ => (FormattableString?)null,
        };
        if (problem is not null) throw PgError.BadArgument(problem.ToString(CultureInfo.InvariantCulture));
    }

    private SequenceDeclaration Changed(SequenceDeclaration before, PgSequenceOptions options, bool isNew)
    {
        var type = options.Type is null ? before.Type : options.Type.IsInteger ? PgColumnTypes.Of(options.Type).Family
            : throw PgError.BadArgument("sequence type must be smallint, integer, or bigint");
        var (increment, range, earlier) = (options.Increment ?? before.Increment, RangeOf(type), RangeOf(before.Type));

        // A bound that was the end of the earlier type moves to the end of the new one.
        var least = options.Least?.Value ?? (isNew || options.Least is not null ? increment < 0 ? range.Least : 1
            : before.Least == earlier.Least ? range.Least : before.Least);
        var most = options.Most?.Value ?? (isNew || options.Most is not null ? increment < 0 ? -1 : range.Most
            : before.Most == earlier.Most ? range.Most : before.Most);
        var after = before with
        {
            Type = type,
            Increment = increment,
            Least = least,
            Most = most,
            Start = options.Start ?? (!isNew ? before.Start : increment < 0 ? most : least),
            Cache = options.Cache ?? before.Cache,
            Cycles = options.Cycles ?? before.Cycles,
            Owner = options.Owner is null ? before.Owner : OwnerOf(options.Owner),
        };

        // START alone changes no counter, also not one from which nothing was drawn yet.
        if (options.Restart is { } restart) after = after with { Id = draft.NewId(), RestartsWith = restart.Value };
        else if (!isNew && after.Start != before.Start)
            after = after with { RestartsWith = Math.Clamp(before.RestartsWith ?? before.Start, least, Math.Max(least, most)) };
        Check(after);
        return after;
    }

    private SequenceDeclaration.ColumnName? OwnerOf(PgName[] path)
    {
        if (path is []) return null;
        var table = path.Length > 1 ? draft.Table(path[..^1]) : throw PgError.Syntax("invalid OWNED BY option");
        return new(table.Name, SchemaDraft.Column(table, path[^1]).Name);
    }
}
