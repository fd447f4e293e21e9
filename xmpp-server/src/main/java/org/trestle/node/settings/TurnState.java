package org.trestle.node.settings;

import com.typesafe.config.Config;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The TURN relay settings made on this node with console commands. Where a value is null, the configuration file
 * applies.
 *
 * @param enabled whether the relay runs
 * @param listen the addresses or interfaces to listen on
 * @param tlsPort the port for TLS and DTLS; 0 for none
 * @param publicAddress the address advertised to clients behind a 1:1 NAT; empty for none
 * @param name the host name advertised for TLS; if empty, a name from the certificate is used
 * @param certificate the certificate that {@code turn certs} installed
 */
public record TurnState(
        @Nullable Boolean enabled,
        @Nullable List<String> listen,
        @Nullable Integer tlsPort,
        @Nullable String publicAddress,
        @Nullable String name,
        NodeState.@Nullable Certificate certificate) {

    /** The default state, in which the configuration file applies. */
    public static final TurnState AS_CONFIGURED = new TurnState(null, null, null, null, null, null);

    public TurnState {
        listen = listen == null ? null : List.copyOf(listen);
    }

    /** Returns whether both states have the same listen addresses, TLS port and public address. */
    public boolean hasSameAddresses(TurnState other) {
        return Objects.equals(listen, other.listen)
                && Objects.equals(tlsPort, other.tlsPort)
                && Objects.equals(publicAddress, other.publicAddress);
    }

    public TurnState withEnabled(boolean value) {
        return new TurnState(value, listen, tlsPort, publicAddress, name, certificate);
    }

    public TurnState withListen(@Nullable List<String> value) {
        return new TurnState(enabled, value, tlsPort, publicAddress, name, certificate);
    }

    public TurnState withTlsPort(@Nullable Integer value) {
        return new TurnState(enabled, listen, value, publicAddress, name, certificate);
    }

    public TurnState withPublicAddress(@Nullable String value) {
        return new TurnState(enabled, listen, tlsPort, value, name, certificate);
    }

    public TurnState withName(@Nullable String value) {
        return new TurnState(enabled, listen, tlsPort, publicAddress, value, certificate);
    }

    public TurnState withCertificate(NodeState.@Nullable Certificate value) {
        return new TurnState(enabled, listen, tlsPort, publicAddress, name, value);
    }

    static TurnState read(Config config) {
        return new TurnState(
                config.hasPath("enabled") ? config.getBoolean("enabled") : null,
                config.hasPath("listen") ? config.getStringList("listen") : null,
                config.hasPath("tls-port") ? config.getInt("tls-port") : null,
                config.hasPath("public-address") ? config.getString("public-address") : null,
                config.hasPath("name") ? config.getString("name") : null,
                NodeState.Certificate.read(config));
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
