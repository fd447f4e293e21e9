package org.trestle.feature.turn.external;

import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.turn.probe.ProbeTarget.Protocol;

/**
 * An external TURN server, which is not a node of the cluster.
 *
 * @param id a generated ID that never changes
 * @param values the settings; unset fields are absent
 */
public record ExternalTurnServer(String id, Map<Field, String> values) {
    /** The standard TURN port. It is the UDP port of every server type except {@code lyncEdge}. */
    private static final int TURN = 3478;

    private static final int HTTPS = 443;

    /** The configurable fields, in display order. */
    public enum Field {
        /** The address that call bridges and this node use. */
        SERVER_ADDRESS("serverAddress", "[\\w.:\\[\\]-]{1,253}"),
        /** The address that clients use. */
        CLIENT_ADDRESS("clientAddress", "[\\w.:\\[\\]-]{1,253}"),
        REGISTRATIONS("numRegistrations", "\\d{1,9}"),
        USERNAME("username", "[^\\p{C}]{1,127}"),
        PASSWORD("password", "[^\\p{C}]{1,500}"),
        /** Whether clients get time-limited credentials derived from the shared secret. */
        SHORT_TERM("useShortTermCredentials", "true|false"),
        SHARED_SECRET("sharedSecret", "[^\\p{C}]{1,500}"),
        TYPE("type", "acano|cms|expressway|lyncEdge|standard"),
        TCP_PORT("tcpPortNumberOverride", "[1-9]\\d{0,3}|[1-5]\\d{4}|6[0-4]\\d{3}|65[0-4]\\d{2}|655[0-2]\\d|6553[0-5]"),
        CALL_BRIDGE("callBridge", "[\\w.-]{1,100}"),
        CALL_BRIDGE_GROUP("callBridgeGroup", "[\\w.-]{1,100}");

        private final String apiName;
        private final Pattern form;

        Field(String apiName, String form) {
            this.apiName = apiName;
            this.form = Pattern.compile(form);
        }

        /** Returns the field's name in the API. */
        public String apiName() {
            return apiName;
        }

        public boolean allows(String value) {
            return form.matcher(value).matches();
        }

        /** Returns whether the value is a secret that is never shown. */
        public boolean isSecret() {
            return this == PASSWORD || this == SHARED_SECRET;
        }

        /** Returns the field with this API name, or null. */
        public static @Nullable Field of(String apiName) {
            for (Field field : values()) {
                if (field.apiName.equals(apiName)) {
                    return field;
                }
            }
            return null;
        }
    }

    public ExternalTurnServer {
        Map<Field, String> ordered = new EnumMap<>(Field.class);
        ordered.putAll(values);
        values = Collections.unmodifiableMap(ordered);
    }

    /** Returns the value, or an empty string if it is not set. */
    public String value(Field field) {
        return values.getOrDefault(field, "");
    }

    /** Returns the server type. The default is a standard TURN server. */
    public String type() {
        return values.getOrDefault(Field.TYPE, "standard");
    }

    /** Returns the host that is advertised to clients. */
    public String clientHost() {
        return values.getOrDefault(Field.CLIENT_ADDRESS, value(Field.SERVER_ADDRESS));
    }

    /** Returns the host that this node probes. */
    public String serverHost() {
        return values.getOrDefault(Field.SERVER_ADDRESS, value(Field.CLIENT_ADDRESS));
    }

    int udpPort() {
        return type().equals("lyncEdge") ? HTTPS : TURN;
    }

    int tcpPort() {
        String override = value(Field.TCP_PORT);
        if (!override.isEmpty()) {
            return Integer.parseInt(override);
        }
        return type().equals("standard") || type().equals("lyncEdge") ? HTTPS : TURN;
    }

    /**
     * Returns the transports to probe, in order. TCP comes first if the operator has set a TCP port, because that port
     * is then likely to be open.
     */
    List<Protocol> transports() {
        return value(Field.TCP_PORT).isEmpty()
                ? List.of(Protocol.UDP, Protocol.TCP)
                : List.of(Protocol.TCP, Protocol.UDP);
    }

    boolean isShortTerm() {
        return value(Field.SHORT_TERM).equals("true")
                && !value(Field.SHARED_SECRET).isEmpty();
    }

    @Override
    public String toString() {
        return "OtherRelay[" + id + " " + serverHost() + "]";
    }
}
