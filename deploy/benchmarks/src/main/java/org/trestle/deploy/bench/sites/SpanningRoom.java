package org.trestle.deploy.bench.sites;

import static org.trestle.deploy.bench.server.XmppBenchmarkServer.ROOMS;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.XmlTextSearch;

/**
 * A room with one occupant on each node. Every occupant can have one message in flight, which must reach all occupants
 * exactly once. Used only on the load generator's event loop.
 */
final class SpanningRoom {
    private final String jid;
    private final List<Occupant> occupants = new ArrayList<>();
    private final DeliveryListener listener;
    private final Consumer<String> failures;

    /** Receives the delay of each delivery. Sender and recipient are positions in the list of clients. */
    interface DeliveryListener {
        void delivered(int sender, int recipient, long delayNanos);
    }

    SpanningRoom(int number, List<ResumableClient> clients, DeliveryListener listener, Consumer<String> failures) {
        this.jid = "room" + number + "@" + ROOMS;
        this.listener = listener;
        this.failures = failures;
        for (ResumableClient client : clients) {
            Occupant occupant = new Occupant(occupants.size(), client);
            client.onStanza(occupant::received);
            occupants.add(occupant);
        }
    }

    /** Creates the room with the default configuration, and lets all occupants join. */
    CompletableFuture<Void> open() {
        Occupant owner = occupants.get(0);
        return owner.join()
                .thenCompose(joined -> owner.request(
                        "<iq xmlns='jabber:client' type='set' id='unlock' to='" + jid
                                + "'><query xmlns='http://jabber.org/protocol/muc#owner'>"
                                + "<x xmlns='jabber:x:data' type='submit'/></query></iq>",
                        "<iq"))
                .thenCompose(unlocked -> CompletableFuture.allOf(
                        occupants.stream().skip(1).map(Occupant::join).toArray(CompletableFuture[]::new)));
    }

    List<? extends ClosedLoopTrafficSource> senders() {
        return occupants;
    }

    private final class Occupant implements ClosedLoopTrafficSource {
        private final int position;
        private final ResumableClient client;
        private CompletableFuture<Void> response = new CompletableFuture<>();
        private String responseText = "<subject";
        private Runnable delivered = () -> {};
        /** The number of the message in flight. Its remainder modulo the number of occupants identifies the sender. */
        private long sequence;

        private long sentNanos;
        /** A bit mask of the occupants that have not yet received the message in flight. */
        private int awaited;

        Occupant(int position, ResumableClient client) {
            this.position = position;
            this.client = client;
            this.sequence = position;
        }

        /** Joins the room. The subject is the last stanza that a new occupant receives. */
        CompletableFuture<Void> join() {
            return request(
                    "<presence xmlns='jabber:client' to='" + jid + "/p" + position
                            + "'><x xmlns='http://jabber.org/protocol/muc'/></presence>",
                    "<subject");
        }

        CompletableFuture<Void> request(String stanza, String expectedText) {
            response = new CompletableFuture<>();
            responseText = expectedText;
            client.send(stanza);
            return response;
        }

        @Override
        public void sendNext(Runnable whenDelivered) {
            delivered = whenDelivered;
            sequence += occupants.size();
            awaited = (1 << occupants.size()) - 1;
            sentNanos = System.nanoTime();
            client.send(OneToOneChatTraffic.message(jid, "groupchat", sequence));
        }

        void received(String stanza) {
            long number = XmlTextSearch.sequence(stanza);
            if (number >= 0) {
                occupants.get((int) (number % occupants.size())).reached(position, number);
            } else if (stanza.contains(responseText)) {
                response.complete(null);
            }
        }

        private void reached(int recipient, long number) {
            if (number != sequence || (awaited & (1 << recipient)) == 0) {
                failures.accept("a duplicate: " + jid + "/p" + recipient + " received message " + number + " again");
                return;
            }
            awaited &= ~(1 << recipient);
            listener.delivered(position, recipient, System.nanoTime() - sentNanos);
            if (awaited == 0) {
                delivered.run();
            }
        }
    }
}
