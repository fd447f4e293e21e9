package org.trestle.feature.federation.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.EventLoop;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.feature.federation.link.StandbyNodeFrameSender;
import org.trestle.server.TestCluster;

/** Tests that exactly one connection handles each stanza of a stream that another server resumes. */
final class ReplicatedHandledStanzaCountsTest {
    private static final String KEY = ReplicatedHandledStanzaCounts.key("remote.test", "id");

    private final AtomicBoolean superseded = new AtomicBoolean();
    private TestCluster cluster;
    private EventLoop loop;
    private ReplicatedHandledStanzaCounts counts;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(1);
        loop = cluster.loop();
        counts = new ReplicatedHandledStanzaCounts(cluster.node(0), loop, new StandbyNodeFrameSender(cluster.node(0)));
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    /** Closes a connection that has received five stanzas and acknowledged two, and resumes its stream. */
    private Optional<Integer> closeAndResume(Consumer<Runnable> whenSafe) throws Exception {
        return TestCluster.await(CompletableFuture.completedFuture(KEY)
                .thenComposeAsync(
                        key -> {
                            counts.record(key, 2);
                            counts.recordFinal(key, () -> counts.record(key, 5), whenSafe, () -> superseded.set(true));
                            return counts.claim(key).thenApply(state -> state.map(InboundStreamState::handled));
                        },
                        loop));
    }

    @Test
    void aClosedConnectionDiscardsTheWaitingStanzasThatThePeerResends() throws Exception {
        assertEquals(Optional.of(2), closeAndResume(task -> {}));
        assertTrue(superseded.get());
    }

    @Test
    void aResumptionAcknowledgesTheStanzasThatTheClosedConnectionHasFinished() throws Exception {
        assertEquals(Optional.of(5), closeAndResume(Runnable::run));
        assertFalse(superseded.get());
    }
}
