namespace Harper.Migrate;

/// <summary>A result of the check. An error prevents the migration.</summary>
internal sealed record Finding(bool IsError, string Subject, string Problem, string Remedy)
{
    public static Finding Error(string subject, string problem, string remedy) => new(true, subject, problem, remedy);

    public static Finding Warning(string subject, string problem, string remedy) => new(false, subject, problem, remedy);

    public override string ToString() => $"{(IsError ? "error" : "warning")}: {Subject}: {Problem}\n  {Remedy}";
}
