package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.server.TestCluster.await;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.feature.jitsi.token.TokenSettings;
import org.trestle.feature.register.RegisterFeature;
import org.trestle.server.RealServers;
import org.trestle.server.TestCluster;
import org.trestle.server.Wire;

final class JitsiRegistrationTest extends RealServers {
    @Test
    void registrationIsClosedWhereAnAccountWouldBypassTokens() throws Exception {
        Conference.setUp(cluster);
        TestCluster.Node node = cluster.node(0);
        TokenSettings terms = new TokenSettings("desk", TokenSettings.KeyType.SECRET, "s", false, false);
        await(node.tables.commit(TokenSettings.put(RegisterFeature.ENABLED.put(Change.of(), true), "meet.test", terms)
                .build()));

        for (String domain : List.of("auth.meet.test", "meet.test", "trestle.test")) {
            try (Wire wire = new Wire(clients(0))) {
                wire.send("<stream:stream to='" + domain + "' version='1.0' xmlns='jabber:client'"
                                + " xmlns:stream='http://etherx.jabber.org/streams'>")
                        .until("</stream:features>");
                wire.send("<iq type='set' id='r'><query xmlns='jabber:iq:register'><username>eve</username>"
                                + "<password>a long secret</password></query></iq>")
                        .until("<iq |<stream:error");
            }
            assertEquals(domain.equals("trestle.test"), node.accounts.exists("eve@" + domain), domain);
        }
    }
}
