namespace Harper.Tests.Support;

/// <summary>Something did not happen in time. A busy machine can cause that, so this failure alone gets a second try.</summary>
public sealed class MissedDeadlineException(string message) : TimeoutException(message);
