package org.trestle.deploy.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.PageScript;

/** Failed reloads, stray keys and refused requests in Chromium. The steps are in {@code src/test/javascript/mishaps.mjs}. */
@Timeout(900)
@Tag("browser")
final class MishapsIT {
    private static final String PASSWORD = "everybody's long password";
    private static final String DANA = "dana@" + ProcessCluster.DOMAIN;
    private static final String BOB = "bob@" + ProcessCluster.DOMAIN;

    @Test
    void nothingIsLostAndEachRefusalNamesItsCause() throws Exception {
        PageScript.need();
        try (ProcessCluster cluster = ProcessCluster.onLoopback().withCheapJava()) {
            NodeProcess node = cluster.node(1);
            node.start();
            node.awaitConsole();
            node.command("xmpp", "domain", ProcessCluster.DOMAIN);
            for (String command : List.of("user add admin admin", "xmpp user add " + DANA, "xmpp user add " + BOB)) {
                node.commandWithInput(PASSWORD + "\n", (command + " --password-file -").split(" "));
            }
            for (String command : List.of(
                    "space add Planning --call-id 5000 --passcode 2468",
                    "xmpp group add Sales",
                    "xmpp group member add Sales " + DANA,
                    "space add Pipeline --call-id 6000 --passcode 1357 --owner-group Sales --waiting-room on",
                    "xmpp callbridge add cb1")) {
                node.command(command.split(" "));
            }
            try (BridgeProcess bridge = new BridgeProcess(node, "host", "trestle.bridge.media = mesh", List.of())) {
                bridge.start();
                bridge.awaitReady();
                List<String> steps = PageScript.run(
                        "mishaps.mjs",
                        Map.of("PASSWORD", PASSWORD),
                        Map.of(
                                "LOCK THE CALL", () -> node.command("call", "lock", "5000"),
                                "UNLOCK THE CALL", () -> node.command("call", "unlock", "5000"),
                                "REVOKE DANA", () -> node.command("xmpp", "user", "revoke", DANA),
                                "EXPECT NO DEVICE OF DANA",
                                        () -> Await.untilTrue(
                                                Await.TIMEOUT,
                                                () -> "the replaced token is revoked",
                                                () -> !node.command("xmpp", "user", "devices", DANA)
                                                        .contains("Chrome"))),
                        "https://" + node.address() + ":" + node.sharedPort() + "/");
                assertEquals(
                        "failedReload endedSignIn anotherUser groupSpace keyboardInACall escapeDuringARotation refusals eventsAndLinks",
                        String.join(" ", steps));
            }
        }
    }
}
