package org.trestle.bridge.connector;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.bridge.link.KnownNodes;
import org.trestle.bridge.link.NodeOptionsReader;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.DomainName;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;

/**
 * The {@code trestle.connector} options.
 *
 * @param secrets the secrets of the components that may connect, by name, each beginning with the newest
 * @param domains the served domains, beginning with the primary one
 * @param monitoring the address of the health check and the metrics, or null
 * @param startTls whether clients are offered STARTTLS
 * @param tls the certificate for STARTTLS; its files are null if it is self-signed
 * @param data the directory for generated files, or null for the default
 * @param site the site label; empty if the connector has none
 * @param instance the name by which the cluster knows this connector, or null for the default
 */
public record ConnectorConfig(
        KnownNodes.Configured nodes,
        Map<String, List<String>> secrets,
        List<String> domains,
        List<InetAddress> listen,
        int componentPort,
        int clientPort,
        @Nullable InetSocketAddress monitoring,
        boolean startTls,
        NodeConfig.Tls tls,
        Duration giveUpAfter,
        ProgramOptions program,
        @Nullable Path data,
        String site,
        @Nullable String instance) {
    private static final String PREFIX = "trestle.connector.";
    private static final String SECRETS = "a list of names with their secrets, such as [\"cb1=SECRET\"]";

    public static ConnectorConfig read(Options options) throws ConfigurationException {
        int componentPort = options.listenPort(PREFIX + "component-port");
        int clientPort = options.listenPort(PREFIX + "client-port");
        if (clientPort == componentPort) {
            throw options.invalid(PREFIX + "client-port", "another port than component-port");
        }
        ConnectorConfig config = new ConnectorConfig(
                NodeOptionsReader.read(
                        options,
                        PREFIX,
                        NodeOptionsReader.addresses(options, PREFIX + "client-nodes", NodeOptionsReader.CLIENT_PORT)),
                secrets(options),
                options.list(PREFIX + "domains", "a list of domains, such as [\"example.com\"]", DomainName::of),
                listen(options),
                componentPort,
                clientPort,
                monitoring(options, List.of(componentPort, clientPort)),
                options.flag(PREFIX + "starttls"),
                options.keyAndCertificate(PREFIX + "tls."),
                options.duration(PREFIX + "give-up-after", Duration.ofSeconds(10), Duration.ofHours(1)),
                ProgramOptions.read(options),
                options.pathOrNull(PREFIX + "data"),
                options.site(),
                instance(options));
        if (config.program.controlled().stream()
                .anyMatch(each -> config.secretsOf(each).isEmpty())) {
            throw options.invalid(
                    ProgramOptions.CONTROLLED, "the addresses of components that " + PREFIX + "secrets names");
        }
        return config;
    }

    /** Returns whether a reload leaves the former value of an option in use, at least for the open streams. */
    public static boolean needsRestart(String option) {
        return option.startsWith(PREFIX)
                ? option.equals(PREFIX + "instance") || option.equals(PREFIX + "give-up-after")
                : !option.equals("trestle.log.level");
    }

    private static @Nullable String instance(Options options) throws ConfigurationException {
        String name = options.textOrNull(PREFIX + "instance");
        if (name != null && !LeaseRequest.isName(name)) {
            throw options.invalid(PREFIX + "instance", "a name of 1 to 64 letters, digits, hyphens and underscores");
        }
        return name;
    }

    private static List<InetAddress> listen(Options options) throws ConfigurationException {
        String expected = "a list of IP addresses, such as [\"127.0.0.1\", \"172.17.0.1\"]";
        List<InetAddress> addresses = options.list(PREFIX + "listen", expected, ConnectorConfig::address);
        if (addresses.isEmpty()) {
            throw options.invalid(PREFIX + "listen", expected);
        }
        // Java's wildcard socket serves both IP versions, and excludes other sockets on its port.
        return addresses.stream()
                .filter(InetAddress::isAnyLocalAddress)
                .findFirst()
                .map(List::of)
                .orElse(addresses);
    }

    private static @Nullable InetSocketAddress monitoring(Options options, List<Integer> usedPorts)
            throws ConfigurationException {
        int port = options.optionalListenPort(PREFIX + "monitoring.port");
        if (usedPorts.contains(port)) {
            throw options.invalid(PREFIX + "monitoring.port", "another port than component-port and client-port");
        }
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(options.text(PREFIX + "monitoring.address"));
        if (address == null) {
            throw options.invalid(PREFIX + "monitoring.address", "an IP address, such as \"127.0.0.1\"");
        }
        return port == 0 ? null : new InetSocketAddress(address, port);
    }

    private static InetAddress address(String text) {
        InetAddress address = NetUtil.createInetAddressFromIpAddressString(text);
        if (address == null) {
            throw new IllegalArgumentException("not an IP address");
        }
        return address;
    }

    private static Map<String, List<String>> secrets(Options options) throws ConfigurationException {
        Map<String, List<String>> byName = new HashMap<>();
        for (String entry : options.list(PREFIX + "secrets", SECRETS, text -> text)) {
            String[] parts = entry.split("=", 2);
            if (parts.length < 2 || !parts[0].matches("[^.\\s]+(\\.[^.\\s]+)*") || parts[1].isEmpty()) {
                throw options.invalid(PREFIX + "secrets", SECRETS);
            }
            byName.computeIfAbsent(parts[0], first -> new ArrayList<>()).add(parts[1]);
        }
        return Map.copyOf(byName);
    }

    /** Returns the secrets of a component, beginning with the newest. Without one, it may not connect. */
    List<String> secretsOf(DomainJid component) {
        String address = component.domain();
        return ComponentAddresses.isFullAddress(address)
                ? secrets.getOrDefault(ComponentAddresses.presumedNameOf(address, secrets::containsKey), List.of())
                : List.of();
    }

    /** Returns the address that a component means by the {@code to} of its stream header, which may be only a label. */
    DomainJid addressOf(DomainJid requested) {
        return domains.isEmpty() ? requested : DomainJid.of(ComponentAddresses.of(requested.domain(), domains.get(0)));
    }

    /** Returns the served domain that is a component's server. */
    DomainJid serverOf(DomainJid component) {
        String address = component.domain();
        return DomainJid.of(
                secrets.containsKey(address) && !domains.isEmpty()
                        ? ComponentAddresses.serverOf(address, domains, domains.get(0))
                        : ComponentAddresses.parent(address));
    }

    /** Omits the secrets. */
    @Override
    public String toString() {
        return "ConnectorConfig[" + secrets.keySet() + ", " + nodes + "]";
    }
}
