package org.trestle.admin.capability;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IdnConverter;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.config.NodeConfig;

/**
 * The origins (scheme, host and port) under which browsers and clients reach this node's HTTPS routes. Thread-safe.
 *
 * @param edges supplies the origin that the edges publish, or null if there is none
 * @param certificate supplies the certificate that this node presents for a host, or null if it has none
 */
public record HttpsOrigin(
        NodeConfig.Identity node,
        Supplier<@Nullable String> edges,
        Function<String, @Nullable X509Certificate> certificate) {
    public static final int DEFAULT_PORT = 443;

    public static String of(String host, int port) {
        return "https://" + (host.contains(":") ? "[" + host + "]" : host) + (port == DEFAULT_PORT ? "" : ":" + port);
    }

    /** Returns the origin of this node itself, or null if it does not serve HTTPS. Links use {@link #ownCertified}. */
    public @Nullable String own() {
        String host = node.publicName() == null ? node.client().host() : node.publicName();
        return node.webPort() == 0 ? null : of(host, node.webPort());
    }

    /** Returns the origin of the edges, or else this node's own. Links use {@link #certified}. */
    public @Nullable String outside() {
        String published = edges.get();
        return published == null ? own() : published;
    }

    /**
     * Returns the same as {@link #outside}, for use in a link. If that would be an address
     * that the certificate does not cover, it is replaced by {@code domain} or another name that the certificate covers.
     */
    public @Nullable String certified(@Nullable String domain) {
        String published = edges.get();
        return published == null ? ownCertified(domain) : published;
    }

    /** Returns the same as {@link #certified}, but never the origin of the edges. */
    public @Nullable String ownCertified(@Nullable String domain) {
        String publicName = node.publicName();
        if (node.webPort() == 0 || (publicName != null && addressOf(publicName) == null)) {
            return own();
        }
        String address = publicName == null ? node.client().host() : publicName;
        X509Certificate presented = certificate.apply(address);
        return Stream.of(
                        Stream.of(address),
                        Stream.ofNullable(domain),
                        Stream.ofNullable(presented)
                                .flatMap(each -> SubjectAltNames.of(each).stream())
                                .filter(host -> !isLoopback(host) || isLoopback(address))
                                // A node with a public address is not reachable from outside at its other addresses.
                                .filter(host -> publicName == null || addressOf(host) == null),
                        hostNames(domain))
                .flatMap(hosts -> hosts)
                .map(IdnConverter::host)
                .filter(host -> !host.startsWith("*") && isCovered(host))
                .findFirst()
                .map(host -> of(host, node.webPort()))
                .orElseGet(this::own);
    }

    /** Returns the names of this node that a wildcard may cover: its own, and the one that "dns expected" proposes. */
    private Stream<String> hostNames(@Nullable String domain) {
        return Stream.concat(
                Stream.of(node.name()).filter(name -> name.contains(".") && HostName.problem(name) == null),
                Stream.ofNullable(domain).map(each -> HostName.published(node.name(), each)));
    }

    private static @Nullable InetAddress addressOf(String host) {
        return NetUtil.createInetAddressFromIpAddressString(host);
    }

    private static boolean isLoopback(String host) {
        InetAddress address = addressOf(host);
        return address == null ? host.equalsIgnoreCase("localhost") : address.isLoopbackAddress();
    }

    private boolean isCovered(String host) {
        X509Certificate presented = certificate.apply(host);
        InetAddress address = addressOf(host); // An IPv6 address has several spellings.
        return presented != null
                && SubjectAltNames.covers(presented, address == null ? host : address.getHostAddress());
    }

    /** Returns the same as {@link #outside}, but this node's own origin only if an operator has given it a public name. */
    public @Nullable String named() {
        return node.publicName() == null ? edges.get() : outside();
    }
}
