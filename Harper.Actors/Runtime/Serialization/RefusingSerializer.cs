using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using AkkaSerializer = Akka.Serialization.Serializer;

namespace Harper.Actors.Serialization;

/// <summary>
/// Replaces Akka's polymorphic JSON serializer, under the same number. That one creates whatever type the bytes name; this one refuses messages whose type is
/// on no allow-list, and bytes that name the serializer.
/// </summary>
public sealed class RefusingSerializer : AkkaSerializer
{
    public RefusingSerializer(ExtendedActorSystem system) : base(system)
    {
    }

    /// <summary>Akka calls this constructor for a serializer with settings, which the replaced one has.</summary>
    public RefusingSerializer(ExtendedActorSystem system, Config settings) : base(system) => _ = settings;

    public override int Identifier => 1;

    public override bool IncludeManifest => true;

    public override byte[] ToBinary(object obj) => throw new SerializationException($"{obj.GetType()} is on no list of what may leave this node.");

    public override object FromBinary(byte[] bytes, Type type) => throw new SerializationException("Messages of any type are not taken from other nodes.");
}
