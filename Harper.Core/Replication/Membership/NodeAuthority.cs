using System.Collections.Immutable;
using Harper.Core.Certificates;

namespace Harper.Core.Membership;

/// <summary>The authority that signed a node's certificate, as the node's record names it. Every node that reads the record trusts this authority.</summary>
/// <param name="Pem">The authority's certificate.</param>
public sealed record NodeAuthority(string Pem, CertificateFacts Facts)
{
    /// <summary>The attributes <c>ca</c> and, for people to read, <c>ca_info</c>.</summary>
    public ImmutableArray<NodeField> Fields =>
    [
        NodeField.Text("ca", Pem),
        NodeField.Of("ca_info", writer =>
        {
            writer.WriteStartObject();
            writer.WriteString("issuer", Facts.Issuer);
            writer.WriteString("subject", Facts.Subject);
            if (Facts.SubjectAltName is { } names) writer.WriteString("subjectAltName", names);
            writer.WriteString("serialNumber", Facts.Serial);
            writer.WriteString("validFrom", CertificateText.Date(Facts.ValidFrom));
            writer.WriteString("validTo", CertificateText.Date(Facts.ValidTo));
            writer.WriteEndObject();
        }),
    ];

    /// <summary>Ignores how the lines end, because nodes end the lines of a PEM text differently.</summary>
    public bool IsSameAs(string? pem) => pem is not null && pem.ReplaceLineEndings("\n").Trim() == Pem.ReplaceLineEndings("\n").Trim();
}
