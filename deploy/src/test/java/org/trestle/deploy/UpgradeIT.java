package org.trestle.deploy;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jivesoftware.smackx.muc.MultiUserChat;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.jivesoftware.smackx.xdata.form.FillableForm;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;

/** Upgrades three nodes from the last release, one at a time, while users and call bridges exchange messages. */
@Timeout(600)
final class UpgradeIT {
    private static final Pattern LOOKS =
            Pattern.compile("\\{\"words\":\"([^\"]+)\",\"summary\":\"[^\"]*\",\"right\":\"look\",\"arguments\":\\[]");

    private final TestResources closing = new TestResources();
    private TestCluster cluster;

    @BeforeEach
    void form() throws Exception {
        cluster = closing.add(TestCluster.onLoopback());
        for (NodeProcess node : cluster.nodes()) {
            node.useDistribution(LastRelease.distribution());
        }
        cluster.form();
    }

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void upgradeLosesNothingAndEnablesNewCommands() throws Exception {
        cluster.addUser("dave", "dave");
        cluster.addUser("erin", "erin");
        try (TestClient erin = TestClient.login(cluster.node(1), "erin", "erin", "r")) {
            erin.message("dave@" + TestCluster.DOMAIN, "from before the upgrade");
            MultiUserChat room = room(erin);
            room.create(Resourcepart.from("erin"));
            FillableForm form = room.getConfigurationForm().getFillableForm();
            form.setAnswer("muc#roomconfig_persistentroom", true);
            room.sendConfigurationForm(form);
            room.changeSubject("stays");
        }
        Set<String> before = readOnlyCommands(cluster.node(1));
        RestartTraffic talk = closing.add(new RestartTraffic(cluster));

        for (NodeProcess node : cluster.nodes()) {
            node.useDistribution(NodeProcess.DISTRIBUTION);
            talk.restart(node);
        }

        talk.assertNothingLost("an upgrade");
        try (TestClient dave = TestClient.login(cluster.node(3), "dave", "dave", "r")) {
            dave.awaitBody("from before the upgrade");
            MultiUserChat room = room(dave);
            room.join(Resourcepart.from("dave"));
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the room is unchanged: " + room.getSubject(),
                    () -> "stays".equals(room.getSubject()));
        }
        for (NodeProcess node : cluster.nodes()) {
            Set<String> now = readOnlyCommands(node);
            assertTrue(
                    now.containsAll(before),
                    () -> "this release answers every command that the last release answered: " + before);
            now.removeAll(before);
            now.removeIf(command -> command.endsWith(" follow")); // This command never exits.
            System.out.println(node + " answers the new commands: " + now);
            now.forEach(command -> assertFalse(node.command(command.split(" ")).isEmpty(), command));
        }
    }

    private static MultiUserChat room(TestClient who) throws Exception {
        return MultiUserChatManager.getInstanceFor(who.connection())
                .getMultiUserChat(JidCreate.entityBareFrom("talk@conference." + TestCluster.DOMAIN));
    }

    /** Returns the read-only commands that need no arguments. */
    private static Set<String> readOnlyCommands(NodeProcess node) {
        Set<String> found = LOOKS.matcher(node.command("help", "--json"))
                .results()
                .map((MatchResult command) -> command.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
        assertTrue(found.containsAll(List.of("xmpp status", "turn status")), found::toString);
        return found;
    }
}
