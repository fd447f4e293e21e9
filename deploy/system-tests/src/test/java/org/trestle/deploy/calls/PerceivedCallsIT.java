package org.trestle.deploy.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.client.PageScript;

/**
 * An owner in Chromium meets a guest in Chromium or Firefox, and each one's loudspeaker is recorded. The steps are in
 * {@code src/test/javascript/perceived-call.mjs}, which prints the recovery times. {@code -Dtrestle.seed=S} selects another
 * order of the guest's actions, and {@code -Dtrestle.timing=default} gives the cluster its default timeouts, as a
 * measurement needs.
 */
@Timeout(900)
@Tag("browser")
final class PerceivedCallsIT {
    private static final String DEFAULT_TIMING = "trestle.cluster { election = 300 ms, lease = 2 s, submit = 5 s }";

    private static IsolatedHost server;
    private static IsolatedHost guest;
    private static ProcessCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        PageScript.need();
        Programs.need("firefox-esr", "pulseaudio", "parec", "janus", "nft");
        server = new IsolatedHost();
        guest = new IsolatedHost();
        server.run("ip address add 10.77.0.2/24 dev lan; ip address add 10.77.0.3/24 dev lan;"
                + " ip link add guest type veth peer name uplink netns " + guest.pid()
                + "; ip address add 10.78.0.1/24 dev guest; ip link set guest up");
        guest.run("ip link delete lan; ip address add 10.78.0.10/24 dev uplink; ip link set uplink up;"
                + " ip route add default via 10.78.0.1");
        cluster = ProcessCluster.of(15_000, i -> "10.77.0." + i, i -> server.wrapper())
                .withCheapJava();
        if ("default".equals(System.getProperty("trestle.timing"))) {
            cluster.nodes().forEach(node -> node.configure(DEFAULT_TIMING));
        }
        cluster.form();
        cluster.addUser("ann", "password of Ann");
    }

    @AfterAll
    static void stop() throws Exception {
        for (AutoCloseable each : new AutoCloseable[] {cluster, guest, server}) {
            if (each != null) {
                each.close();
            }
        }
    }

    @BeforeEach
    void restartKilledNode() throws IOException {
        for (NodeProcess node : cluster.nodes()) {
            if (!node.alive()) {
                node.start();
            }
        }
        cluster.awaitHealthy();
    }

    /** Adds a space of the user ann, and returns its link. */
    private static String addSpace(String name, String callId, String... options) {
        NodeProcess first = cluster.node(1);
        List<String> words = new ArrayList<>(
                List.of("space", "add", name, "--call-id", callId, "--owner", "ann@" + ProcessCluster.DOMAIN));
        words.addAll(options.length == 0 ? List.of("--passcode", "none") : List.of(options));
        String space = first.command(words.toArray(String[]::new));
        return "https://" + first.address() + ":" + first.sharedPort() + "/join/" + callId
                + space.substring(space.indexOf("?secret=")).split("\\s")[0];
    }

    /** The steps are in {@code meeting.mjs}. {@code -Dtrestle.pictures=DIR} saves a screenshot of every state. */
    @Test
    void ordinaryMeetingLacksNothing() throws Exception {
        NodeProcess first = cluster.node(1);
        try (BridgeProcess bridge =
                new BridgeProcess(first, "meeting", "trestle.bridge.media = mesh", server.wrapper())) {
            bridge.start();
            String link = addSpace("Planning; Q1", "2000", "--passcode", "2468", "--waiting-room", "on");
            first.command(
                    "space",
                    "branding",
                    "set",
                    "logo",
                    picture("logo", 120, 40, 0x1b6f5f).toString());
            first.command(
                    "space",
                    "branding",
                    "set",
                    "background",
                    picture("background", 16, 9, 0x7fa8a0).toString());
            bridge.awaitReady();
            assertEquals(
                    List.of(
                            "devices explained",
                            "admitted and refused",
                            "invited",
                            "kept across a reload",
                            "raised hands",
                            "chatted",
                            "presented",
                            "left for good",
                            "admitted and muted everybody",
                            "used a second tab",
                            "handed over and ended"),
                    PageScript.run(server.wrapper(), "meeting.mjs", Map.of("no_proxy", "*"), Map.of(), link),
                    bridge::log);
        }
    }

    private static Path picture(String name, int width, int height, int color) throws IOException {
        BufferedImage image = new BufferedImage(width, height, BufferedImage.TYPE_INT_RGB);
        for (int pixel = 0; pixel < width * height; pixel++) {
            image.setRGB(pixel % width, pixel / width, color + 0x80 * (pixel % width) / width);
        }
        Path file = cluster.node(1).directory().resolveSibling(name + ".png");
        assertTrue(ImageIO.write(image, "png", file.toFile()));
        return file;
    }

    /** The owner uses Chromium, so both browsers send and play media in each mode. */
    @Test
    @Tag("selection")
    void peopleInAMeshAreHeardAndSeenWhenTheyIntendToBe() throws Exception {
        meet("mesh", "firefox", 2);
    }

    @Test
    void peopleOnJanusAreHeardAndSeenWhenTheyIntendToBe() throws Exception {
        meet("janus", "firefox", 4);
    }

    @Tag("extended")
    @ParameterizedTest
    @CsvSource({"mesh, 1", "janus, 3"})
    void aGuestInChromiumIsHeardAndSeenAsIntended(String mode, int seed) throws Exception {
        meet(mode, "chromium", seed);
    }

    /** The steps are in {@code six-browsers.mjs}. */
    @Tag("extended")
    @ParameterizedTest
    @CsvSource({"mesh, 3001", "janus, 3002"})
    void sixBrowsersHearEachOther(String mode, String callId) throws Exception {
        try (BridgeProcess bridge =
                new BridgeProcess(cluster.node(1), "six" + mode, "trestle.bridge.media = " + mode, server.wrapper())) {
            bridge.start();
            String link = addSpace("Six " + mode, callId);
            bridge.awaitReady();
            assertEquals(
                    List.of("everyone is listed everywhere", "everyone hears everyone"),
                    PageScript.run(server.wrapper(), "six-browsers.mjs", Map.of("no_proxy", "*"), Map.of(), link),
                    bridge::log);
        }
    }

    private static void meet(String mode, String browser, int seed) throws Exception {
        NodeProcess first = cluster.node(1);
        String options = "trestle.bridge.media = " + mode;
        try (BridgeProcess bridge = new BridgeProcess(first, mode + seed, options, server.wrapper());
                BridgeProcess spare = new BridgeProcess(first, "spare" + seed, options, server.wrapper())) {
            bridge.start();
            String link = addSpace(browser + " " + mode, "100" + seed);
            bridge.awaitReady();
            Map<String, PageScript.Action> kills = new HashMap<>(Map.of(
                    "KILL JANUS",
                    () -> assertTrue(bridge.janus().destroyForcibly()),
                    "START A SPARE BRIDGE",
                    () -> {
                        spare.start();
                        spare.awaitReady();
                    },
                    "KILL THE BRIDGE",
                    bridge::kill));
            cluster.nodes().forEach(node -> kills.put("KILL THE NODE AT " + node.address(), node::kill));
            List<String> victims =
                    mode.equals("janus") ? List.of("Janus", "the bridge", "a node") : List.of("the bridge", "a node");
            List<String> expected = new ArrayList<>(List.of(
                    "heard without a camera",
                    "recovered from an outage of UDP",
                    "recovered from a new address",
                    "loss is shown",
                    "heard and seen as intended"));
            victims.forEach(victim -> expected.add("recovered from the loss of " + victim));
            List<String> steps = PageScript.run(
                    guest.wrapper(),
                    "perceived-call.mjs",
                    Map.of("no_proxy", "*"),
                    kills,
                    browser,
                    mode,
                    link,
                    String.valueOf(server.pid()),
                    System.getProperty("trestle.seed", String.valueOf(seed)),
                    String.join(",", victims));
            assertEquals(expected, steps, bridge::log);
        }
    }
}
