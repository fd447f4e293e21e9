package org.trestle.cluster.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.cluster.transport.Mesh.A;
import static org.trestle.cluster.transport.Mesh.B;
import static org.trestle.cluster.transport.Mesh.C;

import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.DialFailure;

/** A node knows why it cannot connect to a member. */
final class DialFailureTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Mesh mesh = new Mesh();

    @AfterEach
    void close() throws Exception {
        mesh.close();
    }

    private @Nullable DialFailure dial(NettyTransport answering) throws Exception {
        NettyTransport caller = mesh.open(A);
        caller.addresses(Map.of(B, Mesh.address(answering)));
        Mesh.failure(caller.request(B, "echo", new byte[0], TIMEOUT));
        return caller.dialFailure(B);
    }

    @Test
    void aCertificateOfAnotherClusterIsRecognized() throws Exception {
        Mesh other = new Mesh();
        try {
            assertEquals(DialFailure.OTHER_CLUSTER, dial(other.open(B)));
        } finally {
            other.close();
        }
    }

    @Test
    void aNodeThatDoesNotKnowTheCallerRejectsIt() throws Exception {
        assertEquals(DialFailure.REJECTED, dial(mesh.open(B)));
    }

    @Test
    void anotherMemberAtTheAddressIsRecognized() throws Exception {
        assertEquals(DialFailure.OTHER_NODE, dial(mesh.open(C)));
    }
}
