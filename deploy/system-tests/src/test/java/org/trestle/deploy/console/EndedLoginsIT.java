package org.trestle.deploy.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.PageScript;

/** Ends the logins of the console and of the users' pages in Chromium. The steps are in {@code src/test/javascript/logins.mjs}. */
@Timeout(900)
@Tag("browser")
final class EndedLoginsIT {
    private static final String PASSWORD = "everybody's long password";
    private static final String DANA = "dana@" + ProcessCluster.DOMAIN;
    private static final String BOB = "bob@" + ProcessCluster.DOMAIN;

    @Test
    void noTabActsAfterItsLoginHasEnded() throws Exception {
        PageScript.need();
        try (ProcessCluster cluster = ProcessCluster.onLoopback().withCheapJava()) {
            NodeProcess node = cluster.node(1);
            start(node);
            node.command("xmpp", "domain", ProcessCluster.DOMAIN);
            for (String command :
                    List.of("user add admin admin", "xmpp user add " + DANA, "xmpp user add " + BOB + " --admin")) {
                withPassword(node, command);
            }
            String space = node.command(
                    "space", "add", "Planning", "--call-id", "5000", "--passcode", "none", "--owner", DANA);
            String invitation = node.command("xmpp", "invite", "add", "erin@" + ProcessCluster.DOMAIN);
            try (BridgeProcess bridge = new BridgeProcess(node, "host", "trestle.bridge.media = mesh", List.of())) {
                List<String> steps = PageScript.run(
                        "logins.mjs",
                        Map.of(
                                "PASSWORD", PASSWORD,
                                "JOIN_LINK", find("join/5000\\?secret=\\S+", space),
                                "INVITATION", find("invite#\\w+", invitation)),
                        actions(node, bridge),
                        "https://" + node.address() + ":" + node.sharedPort() + "/");
                assertEquals(
                        "consoleLogoutWhileOffline lostRoleAndDisabledAccount revokedPage signOutInAnotherTab devicesOfAPasswordAccount "
                                + "newPassword logoutFromADeadNode loginEndsDuringACall ordinaryInput usedInvitation",
                        String.join(" ", steps));
            }
        }
    }

    private static Map<String, PageScript.Action> actions(NodeProcess node, BridgeProcess bridge) {
        return Map.of(
                "KILL", node::kill,
                "START", () -> start(node),
                "START THE BRIDGE",
                        () -> {
                            bridge.start();
                            bridge.awaitReady();
                        },
                "DEMOTE AND PROMOTE BOB",
                        () -> {
                            node.command("xmpp", "admin", "del", BOB);
                            node.command("xmpp", "admin", "add", BOB);
                        },
                "DISABLE BOB", () -> node.command("xmpp", "user", "disable", BOB),
                "REVOKE DANA", () -> node.command("xmpp", "user", "revoke", DANA),
                "SET THE PASSWORD OF DANA", () -> withPassword(node, "xmpp user passwd " + DANA));
    }

    private static void start(NodeProcess node) throws Exception {
        node.start();
        node.awaitConsole();
    }

    private static void withPassword(NodeProcess node, String command) {
        node.commandWithInput(PASSWORD + "\n", (command + " --password-file -").split(" "));
    }

    private static String find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .findFirst()
                .orElseThrow(() -> new AssertionError(text))
                .group();
    }
}
