using System.Collections.Immutable;
using System.Text.Json;
using Harper.Core.Conflicts;

namespace Harper.Core.Constraints;

/// <summary>A <see cref="ConstraintViolation"/> as one caller may see it.</summary>
/// <param name="Rows">The first of its rows.</param>
internal sealed record ListedViolation(
    string Database, string Table, string? Constraint, string Type, ImmutableArray<string> Columns, string Detail, long RowCount, List<JsonElement> Rows);

/// <summary>A conflict, with the columns and values that one caller may see.</summary>
internal sealed record ListedConflict(Conflict Conflict, ImmutableArray<string> Columns, JsonElement Key, JsonElement? Lost, JsonElement? Won);
