package org.trestle.runtime.settings;

import com.typesafe.config.Config;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The syslog settings made on this node with console commands. */
public record LocalSyslogSettings(boolean enabled, List<Server> servers) {

    /** The default state: disabled, without servers. */
    public static final LocalSyslogSettings NONE = new LocalSyslogSettings(false, List.of());

    /** A syslog transport and its default port. */
    public enum Transport {
        UDP(514),
        TCP(514),
        TLS(6514);

        private final int port;

        Transport(int port) {
            this.port = port;
        }

        public int port() {
            return port;
        }

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * A syslog server.
     *
     * @param trust the PEM certificates that authenticate the server; null to use the host's trust store
     */
    public record Server(
            String host,
            int port,
            Transport transport,
            @Nullable String trust) {

        public boolean isAt(String otherHost, int otherPort) {
            return host.equals(otherHost) && port == otherPort;
        }

        /** Returns the form that commands accept and display. */
        @Override
        public String toString() {
            return (host.contains(":") ? "[" + host + "]" : host) + ":" + port + " " + transport.label();
        }

        private static Server read(Config config) {
            return new Server(
                    config.getString("host"),
                    config.getInt("port"),
                    config.getEnum(Transport.class, "transport"),
                    config.hasPath("trust") ? config.getString("trust") : null);
        }

        private Map<String, Object> values() {
            Map<String, Object> values = new LinkedHashMap<>();
            values.put("host", host);
            values.put("port", port);
            values.put("transport", transport.name());
            if (trust != null) {
                values.put("trust", trust);
            }
            return values;
        }
    }

    public LocalSyslogSettings {
        servers = List.copyOf(servers);
    }

    public LocalSyslogSettings withEnabled(boolean value) {
        return new LocalSyslogSettings(value, servers);
    }

    /** Adds a server, replacing any server with the same host and port. */
    public LocalSyslogSettings with(Server server) {
        return new LocalSyslogSettings(
                enabled,
                Stream.concat(without(server.host(), server.port()).servers().stream(), Stream.of(server))
                        .toList());
    }

    public LocalSyslogSettings without(String host, int port) {
        return new LocalSyslogSettings(
                enabled,
                servers.stream().filter(server -> !server.isAt(host, port)).toList());
    }

    /** Returns a description for the log. */
    @Override
    public String toString() {
        return (enabled ? "enabled " : "disabled ") + servers;
    }

    static LocalSyslogSettings read(Config config) {
        return new LocalSyslogSettings(
                config.getBoolean("enabled"),
                config.getConfigList("servers").stream()
                        .map(each -> Server.read(each))
                        .toList());
    }

    Map<String, Object> values() {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("enabled", enabled);
        values.put("servers", servers.stream().map(Server::values).toList());
        return values;
    }
}
