package org.trestle.feature.federation.link;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;

/** Tests the window and the progress of a link in simulated time. */
final class SlowPeerTest {
    private static final int STANZA_BYTES = 2_000;

    @ParameterizedTest
    @CsvSource({"30000, 1", "30000, 700", "200000, 50", "1000000, 300", "10000000, 100"})
    void theWindowKeepsThePeerBusyAndHoldsLittleMore(long bytesPerSecond, long roundTripMillis) {
        SendWindow window = new SendWindow();
        long roundTrip = MILLISECONDS.toNanos(roundTripMillis);
        long readingTime = SECONDS.toNanos(STANZA_BYTES) / bytesPerSecond;
        Deque<Long> acknowledgements = new ArrayDeque<>();
        long busyUntil = 0;
        long delivered = 0;
        int mostInFlight = 0;
        for (long now = 0; now < SECONDS.toNanos(60); delivered += STANZA_BYTES) {
            while (window.isOpen()) {
                window.written(STANZA_BYTES, now);
                busyUntil = Math.max(busyUntil, now) + readingTime;
                acknowledgements.add(busyUntil + roundTrip);
            }
            mostInFlight = Math.max(mostInFlight, window.stanzas() * STANZA_BYTES);
            now = acknowledgements.remove();
            window.acknowledged(1, now);
        }
        assertTrue(delivered > 0.9 * 60 * bytesPerSecond, delivered + " bytes delivered");
        assertTrue(mostInFlight < bytesPerSecond * (2 * roundTripMillis + 2_000) / 1_000, mostInFlight + " in flight");
    }

    @Test
    void aStanzaExpiresOnlyWhenThePeerHasAcceptedNothingForTheTimeout() {
        StanzaBuffer queue = new StanzaBuffer(
                new ResourceBudget(OutboundLinks.FEDERATION_QUEUES, 1 << 20, new SimpleMeterRegistry()).perPrincipal());
        LinkProgress progress = new LinkProgress(new DomainPair("a.test", "b.test"), queue, 0);
        Presence stanza = Presence.of(Presence.Type.SUBSCRIBE, Jid.of("alice@a.test"), Jid.of("bob@b.test"));
        queue.add(new QueuedStanza(stanza, Principal.SERVER, "s", 1, 0, 0));
        queue.add(new QueuedStanza(stanza, Principal.SERVER, "s", 2, 0, SECONDS.toNanos(150)));
        long timeout = SECONDS.toNanos(60);
        assertEquals("", progress.backlog(SECONDS.toNanos(5)));

        progress.accepted(SECONDS.toNanos(100));
        assertEquals(0, progress.expired(SECONDS.toNanos(101), timeout));
        assertEquals(
                "the peer reads more slowly than stanzas arrive; the oldest of 2 queued stanzas has waited 101 s",
                progress.backlog(SECONDS.toNanos(101)));

        assertEquals(1, progress.expired(SECONDS.toNanos(161), timeout));
        assertEquals(
                "the peer has accepted nothing for 61 s; the oldest of 2 queued stanzas has waited 161 s",
                progress.backlog(SECONDS.toNanos(161)));
    }
}
