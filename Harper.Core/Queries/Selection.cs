using System.Collections.Immutable;

namespace Harper.Core.Queries;

/// <summary>The form in which the selected part of a record is written.</summary>
public enum SelectionForm : byte
{
    /// <summary>An object with those selected attributes that the record has.</summary>
    Object,

    /// <summary>A list with a place for each selected attribute.</summary>
    List,

    /// <summary>The value of the only selected attribute, by itself.</summary>
    Value,
}

/// <summary>The part of a record that an answer contains.</summary>
public sealed record Selection(ImmutableArray<SelectedAttribute> Attributes, SelectionForm Form = SelectionForm.Object);

/// <param name="Name">An attribute, derived ones included. <c>*</c> means all that the record holds, <c>$id</c> its key, and <c>$updatedtime</c> its
/// version.</param>
/// <param name="Inner">The part of a related record or nested object that is selected; null: all of it.</param>
public sealed record SelectedAttribute(string Name, Selection? Inner = null)
{
    /// <summary>What <c>$distance</c> measures; null for other names.</summary>
    internal QuerySort? From { get; init; }

    /// <summary>The derived attribute is shown only in the place of a value that a record has from before it became one.</summary>
    internal bool IsInPlace { get; init; }

    internal bool IsShownIn(in Values.EncodedRecord record) => !IsInPlace || record.Shape.IndexOf(Name) >= 0;
}
