namespace Harper.Core.Sessions;

/// <summary>
/// Names the one class that may write a part of a session's state, or one property of it. Any class may read it. <c>SessionShapeSpecs</c> enforces this,
/// because the compiler cannot: the released properties of the states must be able to write every part.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Property)]
internal sealed class WrittenByAttribute(Type owner) : Attribute
{
    public Type Owner => owner;
}
