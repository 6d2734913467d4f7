namespace Harper.Tests.Simulation;

/// <summary>The statements that <see cref="OrderOracle"/> needs to know. Each stamp is used once.</summary>
internal abstract record OrderStatement(string Text) : SqlStatement(Text)
{
    /// <summary>Inserts all of these lines, unless it is an upsert.</summary>
    public sealed record AddLines(string Text, int[] Stamps, bool IsUpsert = false) : OrderStatement(Text);

    /// <summary>Returns the generated ID.</summary>
    public sealed record AddJob(string Text, int Stamp) : OrderStatement(Text);

    /// <summary>Deletes a job that nobody else has locked, and returns its stamp.</summary>
    public sealed record TakeJob(string Text) : OrderStatement(Text);

    /// <summary>Returns some of the rows of its transaction's one snapshot of all tables.</summary>
    public sealed record ReadAll(string Text) : OrderStatement(Text);
}
