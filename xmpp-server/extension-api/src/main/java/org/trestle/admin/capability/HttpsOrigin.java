package org.trestle.admin.capability;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.config.NodeConfig;

/**
 * The origins (scheme, host and port) under which browsers and clients reach this node's HTTPS routes. Thread-safe.
 *
 * @param edges supplies the origin that the edges publish, or null if there is none
 * @param certificate supplies the certificate that this node presents for a host, or null if it has none
 * @param destinations supplies where the {@link #linkHosts} lead; a host without a known address is absent
 */
public record HttpsOrigin(
        NodeConfig.Identity node,
        Supplier<@Nullable String> edges,
        Function<String, @Nullable X509Certificate> certificate,
        Supplier<Map<String, Destination>> destinations) {
    public static final int DEFAULT_PORT = 443;
    private static final int MAX_OTHER_HOSTS = 8;

    /** Where the addresses of a host lead. */
    public enum Destination {
        /** To a node, or to any address if the node is configured for a proxy. */
        CLUSTER,
        /** To an address that no node has. */
        ELSEWHERE
    }

    public HttpsOrigin(
            NodeConfig.Identity node,
            Supplier<@Nullable String> edges,
            Function<String, @Nullable X509Certificate> certificate) {
        this(node, edges, certificate, Map::of);
    }

    public HttpsOrigin withDestinations(Supplier<Map<String, Destination>> known) {
        return new HttpsOrigin(node, edges, certificate, known);
    }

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
     * that the certificate does not cover, it is replaced by the {@link #linkHost}.
     */
    public @Nullable String certified(@Nullable String domain) {
        String published = edges.get();
        return published == null ? ownCertified(domain) : published;
    }

    /** Returns the same as {@link #certified}, but never the origin of the edges. */
    public @Nullable String ownCertified(@Nullable String domain) {
        String host = linkHost(domain);
        return host == null ? null : of(host, node.webPort());
    }

    /**
     * Returns the host that links to this node name, or null if it does not serve HTTPS. That is the first of the {@link #linkHosts} that
     * leads to the cluster, or else one that has an address. If none has, it is the name for which "dns expected" prints a record,
     * unless the certificate covers that name only by a wildcard, which does not show that the operator uses it.
     */
    public @Nullable String linkHost(@Nullable String domain) {
        List<String> hosts = linkHosts(domain);
        if (hosts.size() < 2) {
            return hosts.isEmpty() ? null : hosts.get(0);
        }
        Map<String, Destination> known = destinations.get();
        List<String> own = Stream.ofNullable(domain)
                .map(node::hostName)
                .filter(hosts::contains)
                .toList();
        return Stream.of(
                        hosts.stream().filter(host -> known.get(host) == Destination.CLUSTER),
                        own.stream().filter(known::containsKey),
                        hosts.stream().filter(known::containsKey),
                        own.stream().filter(this::isListed))
                .flatMap(each -> each)
                .findFirst()
                .orElse(hosts.get(0));
    }

    /**
     * Returns the hosts that links to this node can name, the preferred one first. A public name, or an address that the certificate
     * covers, is the only one. Otherwise they are the names that the certificate covers.
     */
    public List<String> linkHosts(@Nullable String domain) {
        String publicName = node.publicName();
        String address = publicName == null ? node.client().host() : publicName;
        if (node.webPort() == 0) {
            return List.of();
        }
        if ((publicName != null && addressOf(publicName) == null) || isCovered(address)) {
            return List.of(address);
        }
        List<String> own = Stream.ofNullable(domain).map(node::hostName).toList();
        Stream<String> listed = Stream.ofNullable(certificate.apply(address))
                .flatMap(each -> SubjectAltNames.of(each).stream())
                .filter(host -> !isLoopback(host) || isLoopback(address))
                // A node with a public address is not reachable from outside at its other addresses.
                .filter(host -> publicName == null || addressOf(host) == null);
        Stream<String> displayName = Stream.of(node.name()).filter(name -> name.contains("."));
        List<String> covered = covered(Stream.of(Stream.ofNullable(domain), listed, displayName, own.stream())
                        .flatMap(hosts -> hosts))
                .limit(MAX_OTHER_HOSTS)
                .toList();
        return covered.isEmpty()
                ? List.of(address)
                : Stream.of(covered.stream().limit(1), covered(own.stream()), covered.stream())
                        .flatMap(hosts -> hosts)
                        .distinct()
                        .toList();
    }

    private Stream<String> covered(Stream<String> hosts) {
        return hosts.map(SubjectAltNames::ascii)
                .filter(host -> (addressOf(host) != null || HostName.problem(host) == null) && isCovered(host))
                .distinct();
    }

    private boolean isListed(String host) {
        X509Certificate presented = certificate.apply(host);
        return presented != null && SubjectAltNames.of(presented).stream().anyMatch(host::equalsIgnoreCase);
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
