package org.trestle.deploy.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.awt.image.BufferedImage;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.PageScript;

/** A user manages spaces in Chromium. The steps are in {@code src/test/javascript/spaces.mjs}. */
@Timeout(600)
@Tag("browser")
final class SpacesPageIT {
    private static final String USER = "alice@" + ProcessCluster.DOMAIN;
    private static final String PASSWORD = "password of Alice";

    @TempDir
    Path files;

    @Test
    void aUserManagesSpacesWithinTheQuota() throws Exception {
        PageScript.need();
        Path logo = files.resolve("logo.png");
        ImageIO.write(new BufferedImage(300, 100, BufferedImage.TYPE_INT_RGB), "png", logo.toFile());
        try (ProcessCluster cluster = ProcessCluster.onLoopback().withCheapJava()) {
            NodeProcess node = cluster.node(1);
            node.start();
            node.awaitConsole();
            node.command("xmpp", "domain", ProcessCluster.DOMAIN);
            node.commandWithInput(PASSWORD + "\n", "xmpp", "user", "add", USER, "--password-file", "-");
            node.command("space", "policy", "set", "--spaces-per-user", "2");
            node.command("space", "branding", "set", "logo", logo.toString());

            List<String> steps = PageScript.run(
                    "spaces.mjs",
                    Map.of("PASSWORD", PASSWORD),
                    Map.of("DELETE THE ACCOUNT", () -> node.command("xmpp", "user", "del", USER)),
                    "https://" + node.address() + ":" + node.sharedPort());

            assertEquals(List.of("signed in", "created", "limited", "changed", "deleted", "signed out"), steps);
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the deleted user's space is gone",
                    () -> node.command("space", "list").startsWith("no spaces"));
        }
    }
}
