package org.trestle.deploy.bench.client;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A user who collects the addresses of those who are available. Confined to the generator's event loop. */
public final class ArrivingUser {
    private final ResumableClient client;
    private final Set<String> available = new HashSet<>();

    public ArrivingUser(ResumableClient client) {
        this.client = client;
    }

    /** Fetches the roster and sends this initial presence. Completes with the first presence that the user receives. */
    public CompletableFuture<Void> arrive(String presence) {
        CompletableFuture<Void> arrived = new CompletableFuture<>();
        client.onStanza(stanza -> {
            if (stanza.startsWith("<iq") && stanza.contains("jabber:iq:roster")) {
                client.send(presence);
            } else if (stanza.startsWith("<presence")
                    && XmlTextSearch.attribute(stanza, "type").isEmpty()) {
                available.add(XmlTextSearch.attribute(stanza, "from"));
                arrived.complete(null);
            }
        });
        client.send("<iq xmlns='jabber:client' type='get' id='roster'><query xmlns='jabber:iq:roster'/></iq>");
        return arrived;
    }

    /** Returns how many sessions the user has seen, including its own. */
    public int available() {
        return available.size();
    }
}
