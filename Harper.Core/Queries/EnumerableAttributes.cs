using Harper.Core.Schema;

namespace Harper.Core.Queries;

/// <summary>Adds to a selection of whole records the attributes that are marked <c>@enumerable</c>, and those that replace stored values.</summary>
internal static class EnumerableAttributes
{
    private static readonly Selection Whole = new([new SelectedAttribute("*")]);

    /// <param name="isRelated">The records are shown within another one. Their own relationships are left out, since they may lead back to it.</param>
    public static Selection? AddTo(Selection? selection, TableDefinition table, bool isRelated = false)
    {
        if (table.Derived.Items.IsEmpty) return selection;
        var asked = selection ?? Whole;
        if (asked.Form != SelectionForm.Object || asked.Attributes.All(attribute => attribute.Name != "*")) return selection;
        var added = table.Derived.Items.Where(one => (one.IsEnumerable || WasStored(table, one)) && (!isRelated || one.Relationship is null))
            .Where(one => asked.Attributes.All(attribute => attribute.Name != one.Name))
            .Select(one => new SelectedAttribute(one.Name) { IsInPlace = !one.IsEnumerable }).ToList();
        return added.Count == 0 ? selection : asked with { Attributes = [.. asked.Attributes, .. added] };
    }

    public static Selection InPlace(TableDefinition table) =>
        new([.. Whole.Attributes, .. table.Derived.Items.Where(one => WasStored(table, one)).Select(one => new SelectedAttribute(one.Name) { IsInPlace = true })]);

    public static bool WasStored(TableDefinition table, DerivedAttribute attribute) => table.Find(attribute.Name) is not null;
}
