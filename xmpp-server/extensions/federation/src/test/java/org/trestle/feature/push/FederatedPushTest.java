package org.trestle.feature.push;

import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.federation.FederatedNetwork;
import org.trestle.server.TestCluster;
import org.trestle.server.Wire;

/** A notification reaches a mock push service on another server, over a federation link. */
@Tag("slow")
@Tag("selection")
final class FederatedPushTest {
    @Test
    void aCallForADeviceWithoutASessionIsPushedToTheRemoteService() throws Exception {
        try (FederatedNetwork network = new FederatedNetwork()) {
            FederatedNetwork.Site home = network.site("home.test", 2);
            TestCluster.await(home.cluster.node(0).accounts.add("callee@home.test", "password", false));
            FederatedNetwork.Site vendor = network.site("vendor.test", 1);
            try (Wire service = vendor.client(0, "push");
                    Wire caller = home.client(1, "caller");
                    Wire phone = home.client(0, "callee")) {
                // The phone sends no presence, so the proposal is stored for it.
                phone.send("<iq type='set' id='enable'>" + PushFixture.enable("push@vendor.test/r", "phone", "s3cret")
                        + "</iq>");
                phone.until("<iq(?=[^>]*id=.enable.)(?=[^>]*type=.result.)");
                caller.send(
                        "<message to='callee@home.test' type='chat'><propose xmlns='urn:xmpp:jingle-message:0' id='1'/></message>");
                String push = service.until("(?s)<iq.*?</iq>").group();
                assertTrue(push.matches("(?s).*from=.home.test..*node=.phone..*s3cret.*"), push);
            }
        }
    }
}
