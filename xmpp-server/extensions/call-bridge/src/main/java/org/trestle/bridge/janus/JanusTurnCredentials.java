package org.trestle.bridge.janus;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.bridge.link.BridgeClusterLink;
import org.trestle.cluster.api.Placement;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;

/**
 * Obtains the TURN servers for Janus's peer connections from the cluster (XEP-0215). They are fetched before a
 * connection is created, because Janus blocks while it waits for its TURN credentials. Confined to the bridge's event
 * loop.
 */
final class JanusTurnCredentials {
    private static final String EXTDISCO = "urn:xmpp:extdisco:2";

    /**
     * The number of TURN relays given to Janus: the nearest one and one spare, which is in another site if possible. Each
     * relay costs one allocation per peer connection.
     */
    private static final int MAX_RELAYS = 2;

    private final BridgeClusterLink link;
    private final Map<String, String> answers = new HashMap<>();

    JanusTurnCredentials(BridgeClusterLink link) {
        this.link = link;
    }

    /**
     * Fetches the TURN credentials for one peer connection. Each connection requests them under a separate JID, because
     * a shared JID would exceed a relay's allocation quota per user.
     *
     * @param connection a random ID, which is also the secret with which Janus retrieves the result
     */
    CompletionStage<Void> prepare(String connection) {
        return link.ask(
                        Iq.Type.GET,
                        Element.of("services", EXTDISCO)
                                .attribute("site", link.site())
                                .build())
                .thenCompose(answer -> {
                    List<Element> relays = relays(answer.child("services", EXTDISCO));
                    if (relays.isEmpty()) {
                        // Without a TURN relay, Janus offers only its own addresses as candidates.
                        return CompletableFuture.completedFuture(null);
                    }
                    Element nearest = relays.get(0);
                    Element request = Element.of("credentials", EXTDISCO)
                            .child(Element.of("service", EXTDISCO)
                                    .attribute("type", "turn")
                                    .attribute("host", nearest.attribute("host"))
                                    .attribute("port", nearest.attribute("port"))
                                    .build())
                            .build();
                    return link.ask(BareJid.of(connection, link.domain().domain()), Iq.Type.GET, request)
                            .thenAccept(issued -> {
                                List<Element> own = relays(issued.child("credentials", EXTDISCO));
                                answers.put(connection, json(own.isEmpty() ? nearest : own.get(0), relays));
                            });
                });
    }

    /** Returns the answer of the TURN REST API for a connection, or null if it has no relays. */
    @Nullable
    String answer(String connection) {
        return answers.get(connection);
    }

    void forget(String connection) {
        answers.remove(connection);
    }

    /**
     * Returns the TURN relays that Janus can use. Janus accepts only one user name for all relays, and cannot parse
     * IPv6 addresses. The server's order is kept; it lists the internal addresses of the edge proxies first.
     */
    private static List<Element> relays(@Nullable Element services) {
        List<Element> usable = services == null
                ? List.of()
                : services.children().stream()
                        .filter(service -> "turn".equals(service.attribute("type")))
                        .filter(service -> !text(service, "username").isEmpty())
                        .filter(service -> !text(service, "host").contains(":"))
                        .toList();
        // Prefer TCP for a relay on the loopback address, and UDP for all others. Janus binds its UDP sockets to a
        // network interface, so they cannot reach loopback.
        List<Element> best = usable.stream()
                .filter(service -> isTcp(service) == text(service, "host").startsWith("127."))
                .toList();
        List<Element> preferred = best.isEmpty() ? usable : best;
        Set<String> hosts = new HashSet<>();
        List<Element> distinct = preferred.stream()
                .filter(service -> text(service, "password").equals(text(preferred.get(0), "password")))
                .filter(service -> hosts.add(text(service, "host")))
                .toList();
        return Stream.concat(
                        distinct.stream().limit(1),
                        distinct.stream()
                                .skip(1)
                                .sorted(Comparator.comparing(service ->
                                        Placement.isSameSite(text(distinct.get(0), "site"), text(service, "site")))))
                .limit(MAX_RELAYS)
                .toList();
    }

    private static String json(Element login, List<Element> relays) {
        List<String> uris = relays.stream()
                .map(relay -> "turn:" + text(relay, "host")
                        + (relay.attribute("port") == null ? "" : ":" + relay.attribute("port"))
                        + (isTcp(relay) ? "?transport=tcp" : "?transport=udp"))
                .toList();
        return Json.text(
                Map.of("username", text(login, "username"), "password", text(login, "password"), "uris", uris));
    }

    private static boolean isTcp(Element service) {
        return "tcp".equals(service.attribute("transport"));
    }

    private static String text(Element service, String attribute) {
        String value = service.attribute(attribute);
        return value == null ? "" : value;
    }
}
