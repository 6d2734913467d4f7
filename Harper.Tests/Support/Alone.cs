using Xunit;

namespace Harper.Tests.Support;

/// <summary>Classes that flood this process on purpose. They run at the end, one at a time, so that they make no other class miss a deadline.</summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class Alone;
