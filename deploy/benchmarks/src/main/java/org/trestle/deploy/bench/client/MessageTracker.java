package org.trestle.deploy.bench.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the messages of several senders, and verifies that every recipient gets each one once and in its sender's order. A
 * sender can have any number in flight. Confined to the generator's event loop.
 */
public final class MessageTracker {
    private final int recipients;
    private final Consumer<String> failures;
    private final Map<Long, Message> inFlight = new HashMap<>();
    /** For each sender, the number of its last message that each recipient has received. */
    private final List<long[]> lastReceived = new ArrayList<>();

    private @Nullable DeliveryListener listener;
    private long sent;

    /** Receives the delay of each delivery. Senders and recipients are counted from 0. */
    public interface DeliveryListener {
        void delivered(int sender, int recipient, long delayNanos);
    }

    private static final class Message {
        final long sentNanos = System.nanoTime();
        final int sender;
        final Runnable delivered;
        int deliveries;

        Message(int sender, Runnable delivered) {
            this.sender = sender;
            this.delivered = delivered;
        }
    }

    public MessageTracker(int recipients, Consumer<String> failures) {
        this.recipients = recipients;
        this.failures = failures;
    }

    /** @param send sends a stanza with the {@link XmlTextSearch#marker} of the given number */
    public ClosedLoopTrafficSource addSender(LongConsumer send) {
        int sender = lastReceived.size();
        lastReceived.add(new long[recipients]);
        return delivered -> {
            inFlight.put(++sent, new Message(sender, delivered));
            send.accept(sent);
        };
    }

    public void onDelivery(DeliveryListener deliveries) {
        listener = deliveries;
    }

    /** Returns the stanza handler of a recipient. It ignores stanzas without a number. */
    public Consumer<String> recipient(int recipient) {
        return stanza -> received(recipient, stanza);
    }

    private void received(int recipient, String stanza) {
        long number = XmlTextSearch.sequence(stanza);
        if (number < 0) {
            return;
        }
        Message message = inFlight.get(number);
        if (message == null || number <= lastReceived.get(message.sender)[recipient]) {
            failures.accept("a duplicate or a change of order: " + XmlTextSearch.excerpt(stanza));
            return;
        }
        lastReceived.get(message.sender)[recipient] = number;
        if (listener != null) {
            listener.delivered(message.sender, recipient, System.nanoTime() - message.sentNanos);
        }
        if (++message.deliveries == recipients) {
            inFlight.remove(number);
            message.delivered.run();
        }
    }
}
