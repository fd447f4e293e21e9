package org.trestle.runtime.config;

import io.netty.util.NetUtil;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IdnConverter;

/** Validates host names as they appear in DNS and in certificates (RFC 1123 section 2.1). */
public final class HostName {
    private static final String LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?";
    private static final Pattern NAME =
            Pattern.compile("(?=.{1,253}$)(" + LABEL + "\\.)*" + LABEL, Pattern.CASE_INSENSITIVE);

    private HostName() {}

    /**
     * Returns the name of a node in DNS records, certificates and links, in ASCII: its public name, or else its address if that is a
     * host name, or else the first label of its display name within the domain.
     */
    public static String ofNode(String node, @Nullable String publicName, String address, String domain) {
        String configured = configured(publicName, address);
        if (configured != null) {
            return configured;
        }
        if (!isAddress(address)) {
            return address;
        }
        return inDomain(node, domain);
    }

    /** Returns the name of a node's relay, for the case that the node's own name leads to another address. */
    public static String ofRelay(String node, String domain) {
        return "turn-" + inDomain(node, domain);
    }

    private static String inDomain(String node, String domain) {
        String first = node.toLowerCase(Locale.ROOT).split("\\.", 2)[0];
        return (problem(first) == null ? first : "xmpp" + Integer.toHexString(node.hashCode())) + "."
                + IdnConverter.host(domain);
    }

    /**
     * Returns {@link #ofNode} if the operator has configured it as the name at which clients reach the node, and otherwise null. Only
     * such a name is certain to be in use, so only it is required of a certificate, or ordered from a CA.
     */
    public static @Nullable String configured(@Nullable String publicName, String address) {
        String host = publicName == null ? address : publicName;
        return isAddress(host) ? null : host.replaceFirst("\\.$", "");
    }

    public static boolean isAddress(String host) {
        return NetUtil.createByteArrayFromIpAddressString(host) != null;
    }

    /** Returns whether {@code text} is a host name. A mistyped IPv4 address, whose last label is a number, is not. */
    public static boolean isResolvable(String text) {
        return problem(text) == null && !text.matches("(.*\\.)?\\d+");
    }

    /** Returns the reason why {@code text} is not a host name, or null if it is one. */
    public static @Nullable String problem(String text) {
        if (text.startsWith("*.")) {
            return "is a wildcard; give the name of this host, such as turn1" + text.substring(1);
        }
        if (isAddress(text)) {
            return "is an IP address, and certificates are issued for names";
        }
        return NAME.matcher(text).matches()
                ? null
                : "is not a host name: use letters, digits and hyphens between dots, and the xn-- form "
                        + "for other characters";
    }
}
