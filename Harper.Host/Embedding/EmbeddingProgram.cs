namespace Harper.Host.Embedding;

/// <summary>The program that a node runs in, if that is not <c>harper</c>. Its allocator, its garbage collections and its process id are its own business.</summary>
/// <param name="Log">Gets the node's log too.</param>
internal sealed record EmbeddingProgram(ILogger? Log);
