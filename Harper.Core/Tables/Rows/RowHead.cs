namespace Harper.Core.Records;

/// <summary>What a reader needs of the bytes before a stored row's values.</summary>
/// <param name="Version">That of the row's latest change.</param>
internal readonly record struct RowHead(int Length, int ShapeId, double Version, double? ExpiresAt);
