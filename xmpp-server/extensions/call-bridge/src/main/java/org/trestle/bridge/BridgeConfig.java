package org.trestle.bridge;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.bridge.link.KnownNodes;
import org.trestle.bridge.link.NodeOptionsReader;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.DomainName;
import org.trestle.runtime.config.Options;

/**
 * The {@code trestle.bridge} options. A node ignores them, so the domain and the secret are null unless they are set.
 *
 * @param domain the bridge's component domain
 * @param serverDomain the served domain for the bridge's TLS connections, or null for the parent of its own
 * @param janus the Janus program
 * @param participants the maximum number of participants in a call through Janus
 * @param data the directory for generated files, or null for the default
 * @param site the site label; empty if the bridge has none
 */
public record BridgeConfig(
        @Nullable String domain,
        @Nullable String serverDomain,
        @Nullable String secret,
        KnownNodes.Configured nodes,
        MediaChoice media,
        Path janus,
        int participants,
        @Nullable Path data,
        String site) {
    /**
     * How the bridge carries media: through the Janus media server, or directly between the participants (mesh).
     * {@code AUTO} selects Janus if it can run on this host, and the mesh otherwise.
     */
    public enum MediaChoice {
        AUTO,
        JANUS,
        MESH
    }

    /**
     * The highest value of the option for participants per call. In a larger call, the SDP that lists all streams for
     * one receiver would exceed its size limit.
     */
    private static final int MAX_PARTICIPANTS = 50;

    private static final String DOMAIN = "the call bridge's name followed by the XMPP domain, such as cb1.example.com";

    public static BridgeConfig read(Options options) throws ConfigurationException {
        return new BridgeConfig(
                domain(options),
                serverDomain(options),
                options.textOrNull("trestle.bridge.secret"),
                NodeOptionsReader.read(options, "trestle.bridge.", List.of()),
                options.choice("trestle.bridge.media", MediaChoice.class),
                options.path("trestle.bridge.janus"),
                options.count("trestle.bridge.participants", 2, MAX_PARTICIPANTS),
                options.pathOrNull("trestle.bridge.data"),
                options.site());
    }

    private static @Nullable String domain(Options options) throws ConfigurationException {
        String text = options.textOrNull("trestle.bridge.domain");
        try {
            if (text == null || text.contains(".")) {
                return text == null ? null : DomainName.of(text);
            }
        } catch (IllegalArgumentException wrong) {
            throw options.invalid("trestle.bridge.domain", DOMAIN + wrong.getMessage());
        }
        throw options.invalid("trestle.bridge.domain", DOMAIN);
    }

    private static @Nullable String serverDomain(Options options) throws ConfigurationException {
        String text = options.textOrNull("trestle.bridge.server-domain");
        try {
            return text == null ? null : DomainName.of(text);
        } catch (IllegalArgumentException wrong) {
            throw options.invalid("trestle.bridge.server-domain", "a domain such as example.com" + wrong.getMessage());
        }
    }

    /** Omits the secret. */
    @Override
    public String toString() {
        return "BridgeConfig[" + domain + ", " + nodes + "]";
    }
}
