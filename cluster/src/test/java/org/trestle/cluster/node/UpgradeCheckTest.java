package org.trestle.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.membership.AdmissionProtocol;
import org.trestle.cluster.transport.FeatureLevelProbe.Result;

final class UpgradeCheckTest {
    private static final List<AdmissionProtocol.Member> MEMBERS = IntStream.rangeClosed(1, 3)
            .mapToObj(number -> {
                NodeAddress address = new NodeAddress("127.0.0.1", number);
                return new AdmissionProtocol.Member(
                        new NodeId("00000000000000a" + number), "xmpp" + number, address, address);
            })
            .toList();

    /** The node's own earlier process may still answer, and does not count. */
    @ParameterizedTest
    @CsvSource({
        "BELOW_OLDEST_LEVEL, BELOW_OLDEST_LEVEL, xmpp2 xmpp3",
        "UNKNOWN, BELOW_OLDEST_LEVEL, xmpp3",
        "UNKNOWN, UNKNOWN, ''",
        "BELOW_OLDEST_LEVEL, OLDEST_LEVEL_REACHED, ''"
    })
    void namesTheMembersBelowTheOldestLevelUnlessOneHasReachedIt(Result second, Result third, String names) {
        List<Result> answers = List.of(Result.BELOW_OLDEST_LEVEL, second, third);

        List<String> older =
                UpgradeCheck.olderMembers(MEMBERS.get(0).id(), MEMBERS, address -> answers.get(address.port() - 1));

        assertEquals(names, String.join(" ", older));
    }
}
