namespace Harper.Core.Sql.Running;

/// <summary>What one step of a plan has really done.</summary>
internal sealed class StepNote
{
    /// <summary>The rows that it handed on.</summary>
    public long Rows { get; set; }

    /// <summary>The records or entries of an index that it looked at.</summary>
    public long Read { get; set; }

    /// <summary>A join has read its table once, whether it began by searching or not.</summary>
    public bool IsHashed { get; set; }

    /// <summary>The holders have grouped the rows of the table or of the join, as the plan had hoped.</summary>
    public bool IsOfHolders { get; set; }

    /// <summary>The holders of the table have answered in blocks.</summary>
    public bool IsInBlocks { get; set; }
}

/// <summary>The figures of EXPLAIN ANALYZE. A step is named by a part of its plan, or by the plan and a word.</summary>
internal sealed class StepNotes
{
    private readonly Dictionary<object, Dictionary<string, StepNote>> _notes = new(ReferenceEqualityComparer.Instance);

    /// <summary>The plan of the statement itself, after its sub-selects have run.</summary>
    public Planning.SelectPlan? Plan { get; set; }

    /// <summary>False: the steps of sub-selects are running, whose plans may be made anew for each row.</summary>
    public bool Counts(object part) => ReferenceEquals(part, Plan) || Plan?.Tables.Any(table => ReferenceEquals(table, part)) == true;

    public StepNote Of(object part, string step = "")
    {
        if (!Counts(part)) return new StepNote();
        if (!_notes.TryGetValue(part, out var steps)) _notes[part] = steps = [];
        return steps.TryGetValue(step, out var note) ? note : steps[step] = new StepNote();
    }

    public IEnumerable<Task?> Counted(IEnumerable<Task?> rows, object part, string step)
    {
        var note = Of(part, step);
        foreach (var wait in rows)
        {
            if (wait is null) note.Rows++;
            yield return wait;
        }
    }
}
