using static Harper.Core.Configuration.ConfigCatalogue;

namespace Harper.Host.Configuration;

/// <summary>Where MQTT listens.</summary>
internal sealed record MqttConfig(ListenAddress? Port, ListenAddress? SecurePort, ClientCertificateConfig? Mtls)
{
    public static MqttConfig Read(ConfigValues values, ListenAddress? port, ListenAddress? securePort, List<string> errors, List<string> warnings)
    {
        var (requiresLogIn, hasRole) = (values.Get<bool>(MqttRequiresLogIn), values.Get<string>(MqttAnonymousRole) is { Length: > 0 });
        if (!requiresLogIn && !hasRole)
            warnings.Add($"MQTT lets clients in without credentials, but they have no rights: name a role in {MqttAnonymousRole.Path}");
        if (requiresLogIn && hasRole) warnings.Add($"{MqttAnonymousRole.Path} has no effect while {MqttRequiresLogIn.Path} is true");
        return new(port, securePort, MtlsSection.OfClients(values, MqttMtls, securePort is not null, errors, warnings));
    }
}
