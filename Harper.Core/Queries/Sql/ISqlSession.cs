namespace Harper.Core.Sql;

/// <summary>The session that executes a statement. Functions get it from the run, so a bound statement belongs to no session.</summary>
internal interface ISqlSession;
