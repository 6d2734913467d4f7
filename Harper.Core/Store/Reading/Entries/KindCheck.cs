using Harper.Core.Storage.Layout;

namespace Harper.Core.Reading;

internal enum KindVerdict : byte
{
    /// <summary>A value of a foreign kind may be there.</summary>
    Doubted,
    Fits,

    /// <summary>The survey has not seen all rows yet.</summary>
    Unfinished,

    /// <summary>The survey began after the snapshot, so only a later snapshot can get a verdict.</summary>
    TooEarly,
}

/// <summary>
/// Asks whether an attribute is free of some kinds of values. Its survey answers, which the writer keeps up to date, so a check seldom reads rows.
/// </summary>
internal readonly record struct KindCheck(string Attribute, ValueKinds Foreign)
{
    private const int RowsOfStep = 20_000;

    public static ReadOnlyMemory<byte> Write(IEnumerable<KindCheck> checks)
    {
        var bytes = new ByteBuilder(64);
        foreach (var check in checks) bytes.Text(check.Attribute).Number((int)check.Foreign);
        return bytes.WrittenMemory;
    }

    public static List<KindCheck> Read(ReadOnlySpan<byte> bytes)
    {
        var checks = new List<KindCheck>();
        for (var parser = new ByteParser(bytes); parser.Left > 0;) checks.Add(new KindCheck(parser.Text() ?? "", (ValueKinds)parser.Number()));
        return checks;
    }

    /// <summary>The verdicts on the rows of one node. Only one survey goes on in each call, so that no call holds its thread for long.</summary>
    public static KindVerdict[] Step(TableStore store, IReadOnlyList<KindCheck> checks)
    {
        var (verdicts, hasRead) = (new KindVerdict[checks.Count], false);
        for (var i = 0; i < checks.Count; i++) verdicts[i] = checks[i].Step(store, ref hasRead);
        return verdicts;
    }

    private KindVerdict Step(TableStore store, ref bool hasRead)
    {
        if (store.Table.Find(Attribute) is not { } attribute) return KindVerdict.Doubted;
        var surveys = store.State.Surveys;

        // A survey forgets no kind, and the value may have been corrected since. Searches keep the old one until the new one is complete.
        var survey = surveys.Known(attribute, store.Commits) is { HasChanged: true } old && old.Has(Foreign)
            ? surveys.Renew(old, store.Table) : surveys.Begin(attribute, store.Table);
        if (survey is null) return KindVerdict.Doubted;
        if (survey.Since > store.Commits) return KindVerdict.TooEarly;
        if (!hasRead)
            foreach (var _ in surveys.Read(store, [survey], RowsOfStep)) hasRead = true;
        var isComplete = survey.IsComplete;
        return survey.Has(Foreign) ? KindVerdict.Doubted : isComplete ? KindVerdict.Fits : KindVerdict.Unfinished;
    }
}
