namespace Harper.Tests.Simulation;

/// <summary>The text of a statement. The derived types tell the oracles what it does.</summary>
internal record SqlStatement(string Text)
{
    public static readonly SqlStatement Savepoint = new("SAVEPOINT s"), Release = new("RELEASE s"), RollBackToSavepoint = new("ROLLBACK TO s");

    /// <summary>The SQLSTATEs that the statement itself can cause.</summary>
    public string[] Errors { get; init; } = [];

    /// <summary>The rows of a COPY.</summary>
    public string? Input { get; init; }

    /// <summary>Returns the ID and the items of each list that exists, after appending to it.</summary>
    public sealed record OnLists(string Text, int[] Keys, bool Locks, int? Appended = null) : SqlStatement(Text);

    /// <summary>Writes or locks rows of <c>parent</c> or <c>child</c>. An insert returns the stamps of its rows.</summary>
    public sealed record Write(string Text) : SqlStatement(Text)
    {
        public StampedRow[] Inserted { get; init; } = [];

        /// <summary>The parents whose children it deletes.</summary>
        public int[] Deleted { get; init; } = [];

        public bool KeepsParents { get; init; }

        /// <summary>The parent that it locks FOR UPDATE, if that exists.</summary>
        public int? Locked { get; init; }
    }

    /// <summary>Returns all parents and children, and again those of one code and one parent. See <see cref="ConstraintOracle"/>.</summary>
    public sealed record Audit(string Text, int Code, int Parent) : SqlStatement(Text);

    public record Ddl(string Text) : SqlStatement(Text);
}

/// <param name="Stamp">No other row ever has it.</param>
/// <param name="Parent">For a parent, its own ID.</param>
internal readonly record struct StampedRow(int Stamp, int Parent, bool IsChild);
