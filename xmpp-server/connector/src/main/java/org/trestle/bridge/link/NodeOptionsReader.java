package org.trestle.bridge.link;

import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.DomainName;
import org.trestle.runtime.config.Options;

/** Reads the options that name the nodes, for the packaged call bridge and the connector. */
public final class NodeOptionsReader {
    public static final int CLIENT_PORT = 5222;
    private static final int COMPONENT_PORT = 5223;

    private NodeOptionsReader() {}

    public static List<NodeAddress> addresses(Options options, String name, int defaultPort)
            throws ConfigurationException {
        String expected =
                "a list of addresses, such as [\"xmpp1.example.com:" + defaultPort + "\", \"xmpp2.example.com\"]";
        List<NodeAddress> nodes = options.list(name, expected, text -> NodeAddress.parse(text, defaultPort));
        if (nodes.isEmpty()) {
            throw options.invalid(name, expected);
        }
        return nodes.stream().distinct().toList();
    }

    /** Reads the options of the section {@code prefix} that both programs have. */
    public static KnownNodes.Configured read(Options options, String prefix, List<NodeAddress> clients)
            throws ConfigurationException {
        return new KnownNodes.Configured(
                addresses(options, prefix + "nodes", COMPONENT_PORT),
                clients,
                options.list(
                        prefix + "fingerprints",
                        "a list of SHA-256 fingerprints, each of 64 hexadecimal digits",
                        NodeOptionsReader::fingerprint),
                optional(
                        options,
                        prefix + "cluster-ca",
                        "a SHA-256 fingerprint of 64 hexadecimal digits",
                        NodeOptionsReader::fingerprint),
                optional(options, prefix + "srv-domain", "a domain, such as example.com", DomainName::of));
    }

    private static @Nullable String optional(
            Options options, String name, String expected, UnaryOperator<String> parser) throws ConfigurationException {
        String text = options.textOrNull(name);
        try {
            return text == null ? null : parser.apply(text);
        } catch (IllegalArgumentException invalid) {
            throw options.invalid(name, expected + ", or null");
        }
    }

    private static String fingerprint(String text) {
        String digits = text.replace(":", "").toLowerCase(Locale.ROOT);
        if (!digits.matches("[0-9a-f]{64}")) {
            throw new IllegalArgumentException("invalid fingerprint");
        }
        return digits;
    }
}
