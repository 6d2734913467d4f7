using System.Runtime.Serialization;
using System.Security.Cryptography;
using Akka.Actor;
using Harper.Actors.ControlPlane;
using Hyperion;
using AkkaSerializer = Akka.Serialization.Serializer;

namespace Harper.Actors.Serialization;

/// <summary>
/// Serializes the messages of the control plane, and refuses everything else in both directions. The process must have only this one Hyperion: its cache of
/// types is static, so a type that a laxer instance admitted would pass here too. It does not preserve references: the messages are flat, and preserving them
/// would make a batch a hundred times as expensive. A checksum precedes the message, because Hyperion trusts the lengths that it reads. Unreadable bytes always
/// end in a <see cref="SerializationException"/>.
/// </summary>
public sealed class HyperionMessageSerializer(ExtendedActorSystem system) : AkkaSerializer(system)
{
    /// <summary>Larger messages are refused unread.</summary>
    public const int MaxBytes = 4 << 20;

    internal const int ChecksumBytes = 8;

    private static readonly Serializer Hyperion = new(new SerializerOptions(
        versionTolerance: false, preserveObjectReferences: false, surrogates: null, serializerFactories: null, knownTypes: null,
        ignoreISerializable: true, packageNameOverrides: null, disallowUnsafeTypes: true, typeFilter: ControlTypes.Instance));

    public override int Identifier => 4799;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj)
    {
        if (obj is not IControlMessage) throw new SerializationException($"{obj.GetType()} is no message of the control plane and does not leave this node.");
        using var bytes = new MemoryStream();
        bytes.Write(stackalloc byte[ChecksumBytes]);
        Hyperion.Serialize(obj, bytes);
        return Seal(bytes.ToArray());
    }

    public override object FromBinary(byte[] bytes, Type type)
    {
        if (bytes.Length > MaxBytes) throw new SerializationException($"A control message of {bytes.Length} bytes is too large.");
        if (bytes.Length < ChecksumBytes || !Checksum(bytes).SequenceEqual(bytes.AsSpan(0, ChecksumBytes)))
            throw new SerializationException("A control message was damaged on its way.");
        object? message;
        try
        {
            using var stream = new MemoryStream(bytes, ChecksumBytes, bytes.Length - ChecksumBytes, writable: false);
            message = Hyperion.Deserialize<object>(stream);
        }
        catch (Exception failure)
        {
            throw new SerializationException($"A control message cannot be read: {failure.Message}", failure);
        }
        return message is IControlMessage ? message : throw new SerializationException("The bytes are no message of the control plane.");
    }

    /// <summary>Writes the checksum of the message into its place at the beginning.</summary>
    internal static byte[] Seal(byte[] bytes)
    {
        Checksum(bytes).CopyTo(bytes, 0);
        return bytes;
    }

    private static byte[] Checksum(byte[] bytes) => SHA256.HashData(bytes.AsSpan(ChecksumBytes))[..ChecksumBytes];
}
