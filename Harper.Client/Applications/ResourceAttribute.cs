namespace Harper.Client;

/// <summary>
/// A class of a deployed application that answers on the data port. Each request gets a new instance, with what its constructor asks for. Its public methods
/// <c>Get</c>, <c>Post</c>, <c>Put</c>, <c>Patch</c> and <c>Delete</c>, with or without <c>Async</c>, answer the HTTP methods.
/// </summary>
/// <param name="path">The path below the root; null: the name of the class.</param>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class ResourceAttribute(string? path = null) : Attribute
{
    public string? Path { get; } = path;

    /// <summary>Callers need not log in.</summary>
    public bool AllowAnonymous { get; set; }

    /// <summary>Tables and operations are used with all rights instead of the caller's, so the class itself decides who may do what.</summary>
    public bool AsSuperUser { get; set; }
}
