package org.trestle.bridge.link;

import java.util.List;
import java.util.Locale;
import org.trestle.base.address.NodeAddress;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.Options;

/** Reads the options that name the nodes, for the packaged call bridge and the connector. */
public final class NodeOptionsReader {
    public static final int CLIENT_PORT = 5222;
    public static final int COMPONENT_PORT = 5223;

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

    /** Returns fingerprints as lower-case hexadecimal SHA-256 hashes. */
    public static List<String> fingerprints(Options options, String name) throws ConfigurationException {
        return options.list(name, "a list of SHA-256 fingerprints, each of 64 hexadecimal digits", text -> {
            String digits = text.replace(":", "").toLowerCase(Locale.ROOT);
            if (!digits.matches("[0-9a-f]{64}")) {
                throw new IllegalArgumentException("invalid fingerprint");
            }
            return digits;
        });
    }
}
