using System.Runtime.CompilerServices;
using Harper.Core.Values;

namespace Harper.Core.Messages;

/// <summary>Gives all payloads of one shape the same shape with the hidden attribute, so that none is built for each message. Safe for any thread.</summary>
internal static class MessageShapes
{
    private static readonly ConditionalWeakTable<Shape, Shape> Longer = [];

    public static Shape WithHidden(Shape payload) => Longer.GetValue(payload, static shape => new Shape(shape.Names.Add(Message.Attribute)));
}
