using Harper.Actors.Resources;

namespace Harper.Actors.Components;

/// <summary>Runs the code of components in one language: JavaScript, or a .NET class library.</summary>
public interface IApplicationRuntime
{
    /// <summary>Loads the code of a component beside a former version of it, which goes on answering until its owner disposes it.</summary>
    /// <exception cref="Core.Operations.OperationError">The code cannot be loaded. The message names the file and the line.</exception>
    Task<IRunningApplication> LoadAsync(ApplicationSource source, CancellationToken cancellation);
}

/// <summary>The loaded code of a component. Disposing it lets its running requests end first, within a bound.</summary>
public interface IRunningApplication : IAsyncDisposable
{
    /// <summary>What the code answers, by path. The owner puts them into the <see cref="ResourceDirectory"/>.</summary>
    IReadOnlyList<IResource> Resources { get; }

    /// <summary>What the code asks for and does not get. Each begins with its file.</summary>
    internal IReadOnlyList<string> Warnings => [];

    /// <summary>The component's tables with what the code has added to their declarations; null: it has added nothing.</summary>
    internal IReadOnlyList<Core.Schema.DeclaredTable>? Tables => null;
}

/// <summary>The code to load.</summary>
/// <param name="Component">The component's name.</param>
/// <param name="Folder">Its folder. The code may read files in it and nowhere else.</param>
/// <param name="Files">The files to load, in order, relative to the folder.</param>
/// <param name="Environment">Variables from the component's own <c>.env</c> files (<c>process.env</c>). The variables of the process are not among them.</param>
public sealed record ApplicationSource(string Component, string Folder, IReadOnlyList<string> Files, IReadOnlyDictionary<string, string> Environment)
{
    /// <summary>The tables of the component's schemas. They exist, but get their paths only after the code has loaded.</summary>
    public IReadOnlyList<Core.Schema.DeclaredTable> Tables { get; init; } = [];
}
