package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.auth.callbridge.Secret;

final class PackagedBridgeRotationTest {
    @Test
    void ticketsWorkBeforeAndAfterTheBridgeGetsTheNewSecret() throws Exception {
        try (HostedSpace hosted = new HostedSpace()) {
            ComponentSecrets before = hosted.node.callBridges.secretsOf("cb1");
            ComponentSecrets both = new ComponentSecrets(
                    Secret.of("the-new-secret"),
                    new ComponentSecrets.Old(before.current(), hosted.cluster.timers.now()));
            TestCluster.await(hosted.node.callBridges.changeSecrets("cb1", before, both));
            HostedSpace.Person early = hosted.person("early");
            assertEquals("joined", early.join(HostedSpace.LINK));

            hosted.replaceBridge("cb1", "the-new-secret");
            assertEquals("joined", early.rejoin());
            assertEquals("joined", hosted.person("late").join(HostedSpace.LINK));
        }
    }
}
