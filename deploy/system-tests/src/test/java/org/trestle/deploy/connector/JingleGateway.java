package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.TestComponent;
import org.trestle.deploy.support.client.TestComponent.Received;

/** A component whose calls are Jingle sessions (XEP-0166) in its memory. A line has one session, and a request's ID begins with its action. */
final class JingleGateway implements AutoCloseable {
    private static final AtomicInteger REQUESTS = new AtomicInteger();

    private final Set<String> lines = ConcurrentHashMap.newKeySet();
    private final TestComponent component;

    JingleGateway(InetSocketAddress connector, String domain, String secret) throws IOException {
        component = TestComponent.connect(connector, domain, secret);
        component.onStanza(this::answer);
        component.received().forEach(this::answer);
    }

    /** Returns the addresses that have a session. */
    Set<String> lines() {
        return lines;
    }

    void call(RawClient user, String line) throws IOException {
        lines.add(line);
        component.send(jingle(line, user.jid(), "session-initiate", line));
        String id = RawClient.attribute(user.await("<iq [^>]*session-initiate[^>]*>"), "id");
        user.write("<iq type='result' to='" + line + "' id='" + id + "'/>");
    }

    /** Sends a user's request to each line, and checks that it succeeds. */
    static void request(RawClient user, String action, List<String> lines) throws IOException {
        for (String line : lines) {
            user.write(jingle(user.jid(), line, action, line));
            String answer = user.await("<iq [^>]*" + action + "[^>]*>");
            assertEquals("result", RawClient.attribute(answer, "type"), answer);
        }
    }

    private static String jingle(String from, String to, String action, String line) {
        return "<iq type='set' from='%s' to='%s' id='%s.%d'><jingle xmlns='urn:xmpp:jingle:1' action='%3$s' sid='%5$s'/></iq>"
                .formatted(from, to, action, REQUESTS.incrementAndGet(), line.split("@")[0]);
    }

    private void answer(Received request) {
        if (!"get".equals(request.type()) && !"set".equals(request.type())) {
            return;
        }
        boolean isValid = switch (request.id().split("\\.")[0]) {
            case "session-initiate" -> lines.add(request.to());
            case "session-terminate" -> lines.remove(request.to());
            default -> request.firstChild().equals("ping") || lines.contains(request.to());
        };
        String content = isValid
                ? "type='result'>"
                : "type='error'><error type='cancel'><item-not-found xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'/></error>";
        try {
            component.send("<iq from='%s' to='%s' id='%s' %s</iq>"
                    .formatted(request.to(), request.from(), request.id(), content));
        } catch (IOException closed) {
            throw new UncheckedIOException(closed);
        }
    }

    @Override
    public void close() throws IOException {
        component.close();
    }
}
