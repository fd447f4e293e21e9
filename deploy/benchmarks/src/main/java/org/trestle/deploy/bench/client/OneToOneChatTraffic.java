package org.trestle.deploy.bench.client;

import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/** Chat messages from one client to another. */
public final class OneToOneChatTraffic implements ClosedLoopTrafficSource {
    private static final String TEXT = "Shall we move the review to Thursday? I am away tomorrow. ";

    private final ResumableClient sender;
    private final String recipient;
    private Runnable delivered = () -> {};
    private long sent;

    /**
     * Creates a chat from {@code sender} to {@code recipient}. It replaces the recipient's stanza handler with one that
     * verifies the deliveries.
     */
    public OneToOneChatTraffic(LoadGenerator generator, ResumableClient sender, ResumableClient recipient) {
        this.sender = sender;
        this.recipient = recipient.jid();
        DeliveryOrderVerifier sequence = new DeliveryOrderVerifier(recipient.jid(), generator::fail);
        recipient.onStanza(stanza -> {
            if (sequence.accept(stanza)) {
                delivered.run();
            }
        });
    }

    /**
     * Creates one chat from each client to the next client in the list, and from the last to the first. In a cluster,
     * adjacent clients are connected to different nodes.
     */
    public static List<OneToOneChatTraffic> ring(LoadGenerator generator, List<ResumableClient> clients)
            throws IOException {
        return generator.call(() -> IntStream.range(0, clients.size())
                .mapToObj(
                        i -> new OneToOneChatTraffic(generator, clients.get(i), clients.get((i + 1) % clients.size())))
                .toList());
    }

    /** Returns a message with a body of about 64 bytes that includes the sequence number. */
    public static String message(String to, String type, long sequence) {
        return "<message xmlns='jabber:client' type='" + type + "' id='m" + sequence + "' to='" + to + "'><body>" + TEXT
                + XmlTextSearch.marker(sequence) + "</body></message>";
    }

    @Override
    public void sendNext(Runnable whenDelivered) {
        delivered = whenDelivered;
        sender.send(message(recipient, "chat", ++sent));
    }
}
