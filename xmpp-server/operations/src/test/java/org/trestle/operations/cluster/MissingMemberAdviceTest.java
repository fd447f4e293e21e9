package org.trestle.operations.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.DialFailure;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.api.Placement;
import org.trestle.cluster.api.TestStatus;

final class MissingMemberAdviceTest {
    private static ClusterStatus.Peer member(int number, @Nullable DialFailure failure) {
        return member(number, "xmpp" + number, failure, Duration.ZERO);
    }

    private static ClusterStatus.Peer member(
            int number, String name, @Nullable DialFailure failure, Duration lastHeard) {
        NodeAddress address = new NodeAddress("10.0.0." + number, 5290);
        return new ClusterStatus.Peer(
                new NodeId("1f0000000000000" + number),
                name,
                address,
                address,
                true,
                failure == null,
                lastHeard,
                false,
                Placement.NONE,
                null,
                failure,
                null);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            REFUSED           | DISK_FULL | true  | false | free some disk space on 10.0.0.3
            REJECTED          | DISK_FULL | true  | false | free some disk space on 10.0.0.3
            UNRESPONSIVE      | DISK_FULL | true  | false | free some disk space on 10.0.0.3
            REFUSED           | KILLED    | true  | false | it was killed or crashed; start it
            UNREACHABLE       | STOPPED   | true  | true  | it was shut down; start it
            REFUSED           | SILENT    | true  | true  | is unreachable; start it
            UNREACHABLE       |           | false | true  | is unreachable; start it
            UNTRUSTED         | DISK_FULL | true  | false | trestle data set-aside
            OTHER_CLUSTER     |           | true  | false | mount the volumes
            OTHER_CLUSTER     |           | false | false | mount the volumes
            UNTRUSTED         |           | false | false | with a quorum, this node
            REJECTED          |           | false | false | with a quorum, this node
            REJECTED          |           | true  | false | check its clock
            CERTIFICATE_DATES |           | true  | false | check the clocks
            UNRESOLVED        |           | true  | false | DNS record
            UNRESPONSIVE      | SILENT    | true  | false | paused
            OTHER_NODE        |           | true  | false | xmpp cluster relocate
            INCOMPATIBLE      | STOPPED   | true  | false | the newer of the two releases
            """)
    void adviceFollowsTheCause(
            DialFailure failure,
            @Nullable NodeDownReason ending,
            boolean hasQuorum,
            boolean namesPort,
            String expected) {
        List<ClusterStatus.Peer> peers =
                List.of(member(1, null), member(2, hasQuorum ? null : failure), member(3, failure));
        ClusterStatus status = TestStatus.of(
                peers.get(0).id(),
                true,
                hasQuorum ? NodeRole.LEADER : NodeRole.NO_QUORUM,
                1,
                null,
                null,
                null,
                1,
                peers,
                null,
                null);
        String text =
                MissingMemberAdvice.of(status, peers.get(2), ending, "start").describe(peers.get(2));
        assertTrue(text.contains(expected), text);
        assertEquals(namesPort, text.contains("port 5290"), text);
    }

    @ParameterizedTest
    @CsvSource({"xmpp3, xmpp3", "xmpp1, 1f00000000000003"})
    void aRemovalNamesTheIdIfAnotherMemberHasTheSameName(String name, String argument) {
        ClusterStatus.Peer lost = member(3, name, DialFailure.UNREACHABLE, Duration.ofHours(1));
        List<ClusterStatus.Peer> peers = List.of(member(1, null), member(2, null), lost);
        ClusterStatus status =
                TestStatus.of(peers.get(0).id(), true, NodeRole.LEADER, 1, null, null, null, 1, peers, null, null);
        String remedy = MissingMemberAdvice.of(status, lost, null, "start").remedy();
        assertTrue(remedy.endsWith("\"xmpp cluster remove " + argument + "\""), remedy);
    }
}
