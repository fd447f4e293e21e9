package org.trestle.cluster.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;

final class AdmissionProtocolTest {
    private static final NodeAddress ADDRESS = new NodeAddress("127.0.0.2", 5290);

    private final byte[] current = new AdmissionProtocol.Request(
                    "invitation",
                    new NodeId("00000000000000b2"),
                    "n2",
                    ADDRESS,
                    ADDRESS,
                    new byte[3],
                    Cluster.CURRENT_LEVEL)
            .encode();

    /** The request of the releases up to 1.3.0 ends before the level. */
    private final byte[] released = Arrays.copyOf(current, current.length - Integer.BYTES);

    @Test
    void aRequestStatesTheLevelOfItsRelease() {
        assertEquals(
                Cluster.CURRENT_LEVEL, AdmissionProtocol.Request.decode(current).level());
        assertEquals(0, AdmissionProtocol.Request.decode(released).level());
    }

    @Test
    void aMemberRefusesAnOlderNodeWithoutAskingTheLeader() {
        JoinLeaveNodeOperations untouched = (JoinLeaveNodeOperations) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {JoinLeaveNodeOperations.class},
                (proxy, method, arguments) -> {
                    throw new AssertionError(method.getName() + " was called");
                });
        byte[] signed = new AdmissionProtocol.SignedRequest(new byte[0], released).encode();
        for (boolean trusted : List.of(false, true)) {
            AdmissionProtocol.Response response =
                    AdmissionProtocol.Response.decode(new MembershipRequestHandler(untouched, CrashPoint.NONE)
                            .handleAdmission(signed, new byte[0], trusted)
                            .toCompletableFuture()
                            .join());

            assertEquals(AdmissionProtocol.Verdict.REFUSED, response.verdict());
            assertTrue(response.reason().contains("older release"), response.reason());
        }
    }
}
