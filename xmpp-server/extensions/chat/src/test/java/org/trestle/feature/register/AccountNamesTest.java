package org.trestle.feature.register;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.Change;
import org.trestle.server.RealServers;
import org.trestle.server.TestCluster;
import org.trestle.server.Wire;

/** Nobody obtains the rights of a name through a stale login, leftover rows or in-band registration. */
@Tag("slow")
@Tag("selection")
final class AccountNamesTest extends RealServers {
    private static final String KIM = "kim@trestle.test";
    private static final String BIND = "<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>";

    private static void await(CompletionStage<?> stage) throws Exception {
        stage.toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void aLoginFromBeforeTheDeletionCannotBind() throws Exception {
        Accounts accounts = cluster.node(0).accounts;
        await(accounts.add(KIM, "first", false));
        try (Wire former = Wire.authenticated(clients(1), "kim");
                Wire bystander = Wire.authenticated(clients(1), "bob")) {
            await(accounts.del(KIM));
            await(accounts.add(KIM, "second", false));

            assertEquals(
                    "not-authorized",
                    former.send(BIND).until("<(not-authorized|jid)").group(1));
            bystander.send(BIND).until("<jid>bob@");
        }
        try (Wire current = Wire.authenticated(clients(1), "kim")) {
            current.send(BIND).until("<jid>kim@");
        }
    }

    @Test
    void anImportedAccountGetsNoLeftoverRows() throws Exception {
        TestCluster.Node node = cluster.node(0);
        await(node.tables.commit(
                Change.of().put("of-account.offline", KIM + "/1", new byte[1]).build()));

        await(node.accounts.importAll((KIM + ",secret\n").getBytes(StandardCharsets.UTF_8), false, report -> true));

        assertNotNull(node.tables.get("users", KIM));
        assertNull(node.tables.get("of-account.offline", KIM + "/1"));
    }
}
