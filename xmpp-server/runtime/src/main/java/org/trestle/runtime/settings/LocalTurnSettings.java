package org.trestle.runtime.settings;

import com.typesafe.config.Config;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.network.InterfaceLetters;

/**
 * The TURN relay settings made on this node with console commands. Where a value is null, the configuration file
 * applies.
 *
 * @param enabled whether the relay runs
 * @param listen the addresses or interfaces to listen on
 * @param tlsPort the port for TLS and DTLS; 0 for none
 * @param publicAddress the address advertised to clients behind a 1:1 NAT, or its DNS name; empty for none
 * @param name the host name advertised for TLS; if empty, a name from the certificate is used
 * @param certificate the certificate that {@code turn certs} installed
 */
public record LocalTurnSettings(
        @Nullable Boolean enabled,
        @Nullable List<String> listen,
        @Nullable Integer tlsPort,
        @Nullable String publicAddress,
        @Nullable String name,
        LocalNodeSettings.@Nullable Certificate certificate) {

    /** The default state, in which the configuration file applies. */
    public static final LocalTurnSettings AS_CONFIGURED = new LocalTurnSettings(null, null, null, null, null, null);

    public LocalTurnSettings {
        listen = listen == null ? null : List.copyOf(listen);
    }

    /** Returns whether both states have the same listen addresses, TLS port and public address. */
    public boolean hasSameAddresses(LocalTurnSettings other) {
        return Objects.equals(listen, other.listen)
                && Objects.equals(tlsPort, other.tlsPort)
                && Objects.equals(publicAddress, other.publicAddress);
    }

    public LocalTurnSettings withEnabled(boolean value) {
        return new LocalTurnSettings(value, listen, tlsPort, publicAddress, name, certificate);
    }

    public LocalTurnSettings withListen(@Nullable List<String> value) {
        return new LocalTurnSettings(enabled, value, tlsPort, publicAddress, name, certificate);
    }

    /** Returns these settings with the names of this host's interfaces in place of their letters. */
    public LocalTurnSettings withInterfaceNames() {
        return listen == null ? this : withListen(InterfaceLetters.resolve(listen));
    }

    public LocalTurnSettings withTlsPort(@Nullable Integer value) {
        return new LocalTurnSettings(enabled, listen, value, publicAddress, name, certificate);
    }

    public LocalTurnSettings withPublicAddress(@Nullable String value) {
        return new LocalTurnSettings(enabled, listen, tlsPort, value, name, certificate);
    }

    public LocalTurnSettings withName(@Nullable String value) {
        return new LocalTurnSettings(enabled, listen, tlsPort, publicAddress, value, certificate);
    }

    public LocalTurnSettings withCertificate(LocalNodeSettings.@Nullable Certificate value) {
        return new LocalTurnSettings(enabled, listen, tlsPort, publicAddress, name, value);
    }

    static LocalTurnSettings read(Config config) {
        return new LocalTurnSettings(
                config.hasPath("enabled") ? config.getBoolean("enabled") : null,
                config.hasPath("listen") ? config.getStringList("listen") : null,
                config.hasPath("tls-port") ? config.getInt("tls-port") : null,
                config.hasPath("public-address") ? config.getString("public-address") : null,
                config.hasPath("name") ? config.getString("name") : null,
                LocalNodeSettings.Certificate.read(config));
    }

    Map<String, Object> values() {
        Map<String, Object> values = new LinkedHashMap<>();
        if (enabled != null) {
            values.put("enabled", enabled);
        }
        if (listen != null) {
            values.put("listen", listen);
        }
        if (tlsPort != null) {
            values.put("tls-port", tlsPort);
        }
        if (publicAddress != null) {
            values.put("public-address", publicAddress);
        }
        if (name != null) {
            values.put("name", name);
        }
        if (certificate != null) {
            certificate.write(values);
        }
        return values;
    }
}
