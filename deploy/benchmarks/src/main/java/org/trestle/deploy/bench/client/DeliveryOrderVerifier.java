package org.trestle.deploy.bench.client;

import java.util.function.Consumer;

/** Verifies that one recipient gets the messages 1, 2, 3 and so on, each exactly once and in order. */
public final class DeliveryOrderVerifier {
    private final String recipient;
    private final Consumer<String> failures;
    private long received;

    public DeliveryOrderVerifier(String recipient, Consumer<String> failures) {
        this.recipient = recipient;
        this.failures = failures;
    }

    /** Returns whether the stanza is the next message. Reports a failure if it is any other numbered message. */
    public boolean accept(String stanza) {
        long sequence = XmlTextSearch.sequence(stanza);
        if (sequence == received + 1) {
            received++;
            return true;
        }
        if (sequence >= 0) {
            String problem = sequence <= received ? "a duplicate" : "a loss or a change of order";
            failures.accept(problem + ": " + recipient + " received message " + sequence + " after " + received);
        }
        return false;
    }

    public long received() {
        return received;
    }
}
