package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jivesoftware.smack.XMPPException.XMPPErrorException;
import org.jivesoftware.smack.packet.StanzaError.Condition;
import org.jivesoftware.smackx.muc.MultiUserChat;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.jivesoftware.smackx.xdata.form.FillableForm;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.TestClient;

/** A protected call in Prosody's room service is switched to a second Prosody that shares nothing with it, and back. */
@Timeout(600)
@Tag("system")
final class RoomServiceHandoverIT {
    private static final String BRIDGE = "cb1." + ProcessCluster.DOMAIN;
    private static final String PASSWORD = "a password that is good";
    private static final String ROOM_PASSWORD = "only for us";

    private final TestResources closing = new TestResources();
    private NodeProcess node;

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void aCallKeepsItsOwnerItsPasswordAndItsBans(@TempDir Path directory) throws Exception {
        Programs.need("prosody");
        ProcessCluster cluster = closing.add(ProcessCluster.onLoopback());
        node = cluster.node(1);
        node.start();
        node.awaitConsole();
        node.command("xmpp", "domain", ProcessCluster.DOMAIN);
        String secret = cluster.addBridge(node, "cb1");
        node.command("xmpp", "callbridge", "handover", "cb1", "on");
        ProsodyBridge first = startInstance(directory, "first", secret);
        awaitRole("active");
        startInstance(directory, "second", secret);

        MultiUserChat ann = room("ann");
        MultiUserChat ben = room("ben");
        MultiUserChat cy = room("cy");
        MultiUserChat eve = room("eve");
        ann.create(Resourcepart.from("ann")).makeInstant();
        ben.join(Resourcepart.from("ben"));
        cy.join(Resourcepart.from("cy"));
        FillableForm form = ann.getConfigurationForm().getFillableForm();
        form.setAnswer("muc#roomconfig_roomsecret", ROOM_PASSWORD);
        ann.sendConfigurationForm(form);
        ann.banUser(JidCreate.bareFrom("eve@" + ProcessCluster.DOMAIN), null);

        switchOver("3 of 3");
        assertRefused(eve, "eve", ROOM_PASSWORD, Condition.forbidden);
        MultiUserChat dee = room("dee");
        assertRefused(dee, "dee", "a guess", Condition.not_authorized);
        assertEquals(Set.of("ann@" + ProcessCluster.DOMAIN), owners(ann));

        ann.banUser(JidCreate.bareFrom("cy@" + ProcessCluster.DOMAIN), null);
        first.connect();
        switchOver("2 of 2");
        assertEquals(
                List.of("ben"),
                ann.getParticipants().stream()
                        .map(each -> each.getNick().toString())
                        .toList());
        assertRefused(cy, "cy", ROOM_PASSWORD, Condition.forbidden);
        dee.join(Resourcepart.from("dee"), ROOM_PASSWORD);
        assertTrue(ben.isJoined());
    }

    private ProsodyBridge startInstance(Path directory, String name, String secret) throws IOException {
        ConnectorProcess connector = closing.add(new ConnectorProcess(node, name, "cb1"));
        connector.start();
        ProsodyBridge instance = closing.add(new ProsodyBridge(directory.resolve(name), connector, BRIDGE, secret));
        instance.connect();
        return instance;
    }

    private void awaitRole(String role) {
        Pattern listed = Pattern.compile(" at \\S+, " + role);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "an instance is " + role,
                () -> listed.matcher(node.command("xmpp", "callbridge", "status", "cb1"))
                        .find());
    }

    private void switchOver(String takenBack) {
        awaitRole("standby");
        String output = node.command("xmpp", "callbridge", "switch", "cb1");
        assertTrue(output.contains("SUCCESS: participants taken back: " + takenBack), output);
    }

    private MultiUserChat room(String user) throws Exception {
        node.commandWithInput(PASSWORD + "\n", "xmpp", "user", "add", user, "--password-file", "-");
        TestClient client = closing.add(TestClient.login(node, user, PASSWORD, "desk"));
        return MultiUserChatManager.getInstanceFor(client.connection())
                .getMultiUserChat(JidCreate.entityBareFrom("call@" + BRIDGE));
    }

    private static Set<String> owners(MultiUserChat room) throws Exception {
        return room.getOwners().stream().map(each -> each.getJid().toString()).collect(Collectors.toSet());
    }

    private static void assertRefused(MultiUserChat room, String nickname, String password, Condition condition) {
        XMPPErrorException refusal =
                assertThrows(XMPPErrorException.class, () -> room.join(Resourcepart.from(nickname), password));
        assertEquals(condition, refusal.getStanzaError().getCondition());
    }
}
