package org.trestle.node.bridge.janus;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.node.bridge.link.ServerLink;
import org.trestle.xmpp.feature.jitsi.Json;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.xml.Element;

/**
 * Obtains the TURN servers for Janus's connections from the cluster (XEP-0215). Janus blocks while it asks for them, so they
 * are fetched before a connection is created. Confined to the bridge's event loop.
 */
final class RelayCredentials {
    private static final String EXTDISCO = "urn:xmpp:extdisco:2";

    /** The nearest relay and one spare. Each costs an allocation per connection. */
    private static final int MAX_RELAYS = 2;

    private final ServerLink link;
    private final Map<String, String> answers = new HashMap<>();

    RelayCredentials(ServerLink link) {
        this.link = link;
    }

    /**
     * Fetches the credentials for a connection. They are issued to a JID of its own, because all connections together would
     * exceed a relay's allocation quota per user.
     *
     * @param connection a random ID, which is also the secret with which Janus retrieves the result
     */
    CompletionStage<Void> prepare(String connection) {
        return link.ask(Iq.Type.GET, Element.of("services", EXTDISCO).build()).thenCompose(answer -> {
            List<Element> relays = relays(answer.child("services", EXTDISCO));
            if (relays.isEmpty()) {
                return CompletableFuture.completedFuture(null); // Janus then offers only its own addresses.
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
     * Returns the relays that Janus can use, in the server's order, which puts the inner addresses of the edges first. Janus
     * accepts only one user name for all of them, and cannot parse IPv6 addresses.
     */
    private static List<Element> relays(@Nullable Element services) {
        List<Element> usable = services == null
                ? List.of()
                : services.children().stream()
                        .filter(service -> "turn".equals(service.attribute("type")))
                        .filter(service -> !text(service, "username").isEmpty())
                        .filter(service -> !text(service, "host").contains(":"))
                        .toList();
        // Janus ties its UDP sockets to an interface, so it reaches a relay on loopback, as in the quickstart, only
        // over TCP.
        List<Element> best = usable.stream()
                .filter(service -> isTcp(service) == text(service, "host").startsWith("127."))
                .toList();
        List<Element> preferred = best.isEmpty() ? usable : best;
        Set<String> hosts = new HashSet<>();
        return preferred.stream()
                .filter(service -> text(service, "password").equals(text(preferred.get(0), "password")))
                .filter(service -> hosts.add(text(service, "host")))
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
