package org.trestle.runtime.config;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IdnConverter;
import org.trestle.base.address.NodeAddress;
import org.trestle.net.ServerTls;
import org.trestle.runtime.network.AdvertisedAddress;
import org.trestle.runtime.network.HostNetworkReader;
import org.trestle.runtime.network.InterfaceLetters;

/**
 * The options that all parts of a node use: its data directory, its identity, its ports and its TLS settings.
 *
 * @param data the data directory
 * @param domain the initial domain of a new node, or null
 * @param console the maximum number of concurrent console commands
 */
public record NodeConfig(
        Path data,
        @Nullable String domain,
        Identity node,
        Listen listen,
        Tls tls,
        ServerTls.Provider tlsProvider,
        int console,
        Log log) {
    /**
     * The name and addresses that the node advertises.
     *
     * @param address the host for clients and other nodes, which may change while the node runs
     * @param publicName the name at which clients on every network reach the node, or null
     * @param webPort the port at which browsers reach HTTPS
     * @param sharedPort 0 if the node has no shared port
     * @param serverPort 0 if the node has no port for other servers
     */
    public record Identity(
            String name,
            AdvertisedAddress address,
            int clientPort,
            int clusterPort,
            @Nullable String publicName,
            int webPort,
            int componentPort,
            int sharedPort,
            int serverPort) {

        /** Returns the current address for clients. */
        public NodeAddress client() {
            return new NodeAddress(address.host(), clientPort);
        }

        /** Returns this node's name in DNS records, certificates and links. */
        public String hostName(String domain) {
            return HostName.ofNode(name, publicName, address.host(), domain);
        }

        /** Returns the current address for other nodes. */
        public NodeAddress cluster() {
            return new NodeAddress(address.host(), clusterPort);
        }
    }

    /**
     * The address and ports on which the node listens.
     *
     * @param web the HTTPS port, or 0 if there is none
     * @param shared the port that HTTPS, XMPP and TURN share, or 0 if there is none
     * @param http the plain HTTP port, or 0 if there is none
     * @param server the port for other XMPP servers, or 0 if this node only connects to them
     */
    public record Listen(
            String address, int client, int component, int cluster, int web, int shared, int http, int server) {}

    /** Returns the listeners with the ports at which other hosts reach them. */
    public Listen advertised() {
        return new Listen(
                listen.address(),
                node.clientPort(),
                node.componentPort(),
                node.clusterPort(),
                listen.web(),
                node.sharedPort(),
                listen.http(),
                node.serverPort());
    }

    /** PEM files. The key and the certificate are either both set or both null. */
    public record Tls(
            @Nullable Path key,
            @Nullable Path certificate,
            @Nullable Path bundle) {

        /** Returns the files that are configured. */
        public List<Path> files() {
            return Stream.of(key, certificate, bundle).filter(Objects::nonNull).toList();
        }
    }

    public record Log(LogLevel level, LogFormat format) {
        public static Log read(Options options) throws ConfigurationException {
            return new Log(
                    options.choice("trestle.log.level", LogLevel.class),
                    options.choice("trestle.log.format", LogFormat.class));
        }
    }

    /** The format of log lines. */
    public enum LogFormat {
        TEXT,
        JSON
    }

    /** The minimum level of logged messages. */
    public enum LogLevel {
        ERROR,
        WARN,
        INFO,
        DEBUG,
        TRACE
    }

    /**
     * Reads and validates the general options.
     *
     * @param data the data directory from the command line, which overrides the one in the file, or null
     */
    public static NodeConfig read(Options options, @Nullable Path data) throws ConfigurationException {
        Listen listen = new Listen(
                InterfaceLetters.resolve(List.of(IdnConverter.host(options.text("trestle.listen.address"))))
                        .get(0),
                options.listenPort("trestle.listen.client"),
                options.listenPort("trestle.listen.component"),
                options.listenPort("trestle.listen.cluster"),
                options.optionalListenPort("trestle.listen.web"),
                options.optionalListenPort("trestle.listen.shared"),
                options.optionalListenPort("trestle.listen.http"),
                options.optionalListenPort("trestle.listen.server"));
        return new NodeConfig(
                dataDirectory(options, data),
                domain(options),
                identity(options, listen),
                listen,
                options.keyAndCertificate("trestle.tls."),
                options.choice("trestle.tls.provider", ServerTls.Provider.class),
                options.count("trestle.limits.console", 1, 64),
                Log.read(options));
    }

    /** @param data the data directory from the command line, which overrides the one in the file, or null */
    public static Path dataDirectory(Options options, @Nullable Path data) throws ConfigurationException {
        return data != null ? data.toAbsolutePath().normalize() : options.path("trestle.data");
    }

    private static @Nullable String domain(Options options) throws ConfigurationException {
        String text = options.textOrNull("trestle.domain");
        try {
            return text == null ? null : DomainName.of(text);
        } catch (IllegalArgumentException failure) {
            throw options.invalid("trestle.domain", "a domain, such as example.com" + failure.getMessage());
        }
    }

    private static Identity identity(Options options, Listen listen) throws ConfigurationException {
        String name =
                Optional.ofNullable(options.textOrNull("trestle.node.name")).orElseGet(NodeConfig::hostName);
        int shared = advertisedPort(options, "shared", listen.shared());
        return new Identity(
                name,
                address(options, listen),
                options.portOr("trestle.node.client-port", listen.client()),
                options.portOr("trestle.node.cluster-port", listen.cluster()),
                publicName(options),
                options.portOr("trestle.node.web-port", listen.shared() == 0 ? listen.web() : shared),
                advertisedPort(options, "component", listen.component()),
                shared,
                advertisedPort(options, "server", listen.server()));
    }

    private static int advertisedPort(Options options, String listener, int local) throws ConfigurationException {
        String option = "trestle.node." + listener + "-port";
        int advertised = options.portOr(option, local);
        if (local == 0 && advertised != 0) {
            throw options.invalid(option, "trestle.listen." + listener + " as well");
        }
        return advertised;
    }

    private static AdvertisedAddress address(Options options, Listen listen) throws ConfigurationException {
        String option =
                options.textOrNull("trestle.node.address") == null ? "trestle.listen.address" : "trestle.node.address";
        String host = options.text(option);
        if (option.equals("trestle.listen.address") && (host.equals("0.0.0.0") || host.equals("::"))) {
            return AdvertisedAddress.automatic(HostNetworkReader.readOrEmpty());
        }
        try {
            return AdvertisedAddress.configured(new NodeAddress(host, listen.cluster()).host(), option);
        } catch (IllegalArgumentException notAHost) {
            throw options.invalid(option, "an address or host name without a port");
        }
    }

    private static @Nullable String publicName(Options options) throws ConfigurationException {
        String text = options.textOrNull("trestle.node.public-name");
        if (text == null || text.isEmpty()) {
            return null;
        }
        if (NetUtil.isValidIpV6Address(text)) {
            return text.replaceAll("[\\[\\]]", "");
        }
        String name = IdnConverter.host(text).toLowerCase(Locale.ROOT);
        if (!NetUtil.isValidIpV4Address(name) && HostName.problem(name.replaceFirst("\\.$", "")) != null) {
            throw options.invalid(
                    "trestle.node.public-name",
                    "a host name or address without a scheme or port, such as xmpp1.example.com");
        }
        return name;
    }

    /** Returns the name of this machine. It may wait for DNS. */
    public static String hostName() {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException unresolvable) {
            return Optional.ofNullable(System.getenv("HOSTNAME")).orElseGet(NodeConfig::kernelName);
        }
    }

    /**
     * Returns the host name as the kernel reports it, because a system service has no HOSTNAME variable. Each node
     * needs a distinct name, because responses from other nodes are identified by node name.
     */
    private static String kernelName() {
        try {
            return Files.readAllLines(Path.of("/proc/sys/kernel/hostname")).get(0);
        } catch (IOException notLinux) {
            return "localhost";
        }
    }
}
