package org.trestle.bridge.connector;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.bridge.link.KnownNodes;
import org.trestle.bridge.link.NodeOptionsReader;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.DomainName;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;

/**
 * The {@code trestle.connector} options.
 *
 * @param secrets the secrets of the components that may connect, by name
 * @param domains the names in the self-signed certificate
 * @param startTls whether clients are offered STARTTLS
 * @param tls the certificate for STARTTLS; its files are null if it is self-signed
 * @param data the directory for generated files, or null for the default
 * @param site the site label; empty if the connector has none
 */
public record ConnectorConfig(
        KnownNodes.Configured nodes,
        Map<String, String> secrets,
        List<String> domains,
        int componentPort,
        int clientPort,
        boolean startTls,
        NodeConfig.Tls tls,
        Duration giveUpAfter,
        @Nullable Path data,
        String site) {
    private static final String PREFIX = "trestle.connector.";
    private static final String SECRETS = "a list of names with their secrets, such as [\"cb1=SECRET\"]";

    public static ConnectorConfig read(Options options) throws ConfigurationException {
        int componentPort = options.port(PREFIX + "component-port");
        int clientPort = options.port(PREFIX + "client-port");
        if (clientPort == componentPort) {
            throw options.invalid(PREFIX + "client-port", "another port than component-port");
        }
        return new ConnectorConfig(
                NodeOptionsReader.read(
                        options,
                        PREFIX,
                        NodeOptionsReader.addresses(options, PREFIX + "client-nodes", NodeOptionsReader.CLIENT_PORT)),
                secrets(options),
                options.list(PREFIX + "domains", "a list of domains, such as [\"example.com\"]", DomainName::of),
                componentPort,
                clientPort,
                options.flag(PREFIX + "starttls"),
                options.keyAndCertificate(PREFIX + "tls."),
                options.duration(PREFIX + "give-up-after", Duration.ofSeconds(10), Duration.ofHours(1)),
                options.pathOrNull(PREFIX + "data"),
                options.site());
    }

    private static Map<String, String> secrets(Options options) throws ConfigurationException {
        Map<String, String> byName = new HashMap<>();
        for (String entry : options.list(PREFIX + "secrets", SECRETS, text -> text)) {
            String[] parts = entry.split("=", 2);
            if (parts.length < 2 || !parts[0].matches("[^.\\s]+") || parts[1].isEmpty()) {
                throw options.invalid(PREFIX + "secrets", SECRETS);
            }
            byName.put(parts[0], parts[1]);
        }
        return Map.copyOf(byName);
    }

    /** Omits the secrets. */
    @Override
    public String toString() {
        return "ConnectorConfig[" + secrets.keySet() + ", " + nodes + "]";
    }
}
