package org.trestle.deploy.bench.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class MessageTrackerTest {
    private final List<String> failures = new ArrayList<>();
    private final List<String> delivered = new ArrayList<>();
    private final MessageTracker tracker = new MessageTracker(2, failures::add);

    MessageTrackerTest() {
        ClosedLoopTrafficSource ann = tracker.addSender(number -> {});
        ann.sendNext(() -> delivered.add("ann 1"));
        ann.sendNext(() -> delivered.add("ann 2"));
        tracker.addSender(number -> {}).sendNext(() -> delivered.add("bob 3"));
    }

    private void receive(int recipient, int... numbers) {
        IntStream.of(numbers).mapToObj(XmlTextSearch::marker).forEach(tracker.recipient(recipient));
    }

    @Test
    void aMessageIsDeliveredOnlyWhenEveryRecipientHasIt() {
        receive(0, 1, 2, 3);
        receive(1, 3, 2);

        assertEquals(List.of("bob 3", "ann 2"), delivered);
        assertEquals(List.of(), failures);
    }

    @Test
    void duplicatesAndChangesOfOrderFail() {
        receive(0, 3, 3, 2, 1);
        receive(1, 3, 3);

        assertEquals(
                List.of(3L, 1L, 3L),
                failures.stream().map(XmlTextSearch::sequence).toList());
    }
}
