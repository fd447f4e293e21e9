package org.trestle.edge.forward;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class ClusterSelectorTest {
    private static final Set<String> REAL = Set.of("a", "b");
    private static final Set<String> COPY = Set.of("x", "y", "z");

    private final class Disk implements ClusterEnrollmentAuthorizer {
        @Override
        public CompletionStage<Optional<String>> enroll(String secret, String fingerprint) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletionStage<Optional<String>> admit(String fingerprint) {
            throw new UnsupportedOperationException();
        }

        @Override
        public boolean isPinned(String fingerprint) {
            throw new UnsupportedOperationException();
        }

        @Override
        public @Nullable ServedCluster servedBeforeStart() {
            return saved;
        }

        @Override
        public void remember(ServedCluster served) {
            saved = served;
        }
    }

    private @Nullable ServedCluster saved = ServedCluster.NONE;

    private ClusterSelector start() {
        ClusterSelector edge = new ClusterSelector(new Disk());
        edge.onAdmitted("key");
        return edge;
    }

    @Test
    void aRestartedEdgeKnowsItsClusterAlthoughTheMembersHaveChanged() {
        assertTrue(start().offer("a", REAL, false));

        ClusterSelector edge = start();

        assertFalse(edge.offer("x", COPY, false));
        assertTrue(edge.offer("c", Set.of("b", "c"), false));
    }

    @Test
    void aRestoredClusterKeepsTheEdgeWhenTheOldNodesReturn() {
        ClusterSelector edge = start();
        edge.endStartWait();
        edge.offer("x", COPY, false);

        assertFalse(edge.offer("a", REAL, true));
        assertTrue(edge.offer("a", REAL, false));
        assertFalse(edge.offer("x", COPY, true));
    }

    @Test
    void onlyANewEnrollmentGivesTheEdgeToACopy() {
        ClusterSelector edge = start();
        edge.offer("a", REAL, false);
        assertTrue(edge.onRival(COPY));
        assertFalse(edge.onRival(COPY), "one warning suffices");

        edge = start();
        edge.endStartWait();
        assertFalse(edge.offer("x", COPY, false));

        edge.onAdmitted("another key");
        assertTrue(edge.offer("x", COPY, false));
    }

    @Test
    void anUpgradedEdgeDoesNotMakeItsGuessPermanent() {
        saved = null;
        ClusterSelector edge = start();
        assertTrue(edge.offer("x", COPY, false));
        edge.onUnrivaled();
        edge.endStartWait();
        assertFalse(edge.onRival(REAL));
        assertNull(saved);

        assertTrue(edge.offer("a", REAL, false));
        edge.onUnrivaled();

        assertFalse(start().offer("x", COPY, false));
    }
}
