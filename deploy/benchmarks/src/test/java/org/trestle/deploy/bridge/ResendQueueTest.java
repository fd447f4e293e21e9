package org.trestle.deploy.bridge;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

final class ResendQueueTest {
    private final AtomicReference<ResendQueue.Connection> present = new AtomicReference<>();
    private final ResendQueue outbox = new ResendQueue(present::get);

    /** Opens a connection and returns the list of its writes. An acknowledgement request appears as its count. */
    private List<String> connect() {
        List<String> written = new ArrayList<>();
        present.set(text -> written.add(text.replaceAll("<iq .* count='([0-9]+)'.*", "$1")));
        outbox.switchConnection();
        return written;
    }

    @Test
    void resendsUnacknowledgedStanzasWithTheirNumbers() {
        List<String> first = connect();
        outbox.answered("sequence-0");
        outbox.send("a");
        outbox.send("b");
        outbox.answered("sequence-1");
        assertEquals(List.of("0", "a", "1", "b", "2"), first);

        present.set(null);
        outbox.send("c");
        List<String> second = connect();
        outbox.send("d");
        assertEquals(List.of("1", "b", "c", "d"), second);
        assertEquals(2, outbox.resentCount());
    }
}
