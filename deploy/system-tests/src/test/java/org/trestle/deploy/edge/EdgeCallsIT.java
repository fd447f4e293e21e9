package org.trestle.deploy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.deploy.edge.DmzNetwork.EDGES;
import static org.trestle.deploy.edge.DmzNetwork.NODES;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.deploy.edge.DmzNetwork.Segment;
import org.trestle.deploy.edge.GuestBrowser.Guest;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.client.PageScript;
import org.trestle.deploy.support.client.RelayedCall;

/** The edge scenarios with calls in browsers, apart from those in {@link EdgeIT}. */
@Tag(EdgeScenarios.EXTENDED)
final class EdgeCallsIT extends EdgeScenarios {

    @Test
    void scenario04RelayOnlyGuestsOnOneEdgeNeedNoReflection() throws IOException {
        site.console("trestle edge drain dmz2");
        String relay = site.publicAddress("dmz1");
        try (Guest ann = joinOutside("Ann", "&relay");
                Guest bea = joinOutside("Bea", "&relay")) {
            ann.awaitVideo();
            bea.awaitVideo();
            assertEquals(List.of("relay-relay", relay, relay), ann.mediaPath());
        }
        assertEquals(0, network.hairpinPackets());

        network.run("dmz1", "bash", "-c", "echo >/dev/udp/" + relay + "/9");
        Await.untilTrue(Await.TIMEOUT, () -> "the router counts a real packet", () -> network.hairpinPackets() == 1);
    }

    @Test
    void scenario09CallSurvivesACrashedEdge() throws Exception {
        loseEdge("killing", edge -> site.service(edge).kill());
    }

    @Test
    void scenario09CallSurvivesAnUnreachableEdge() throws Exception {
        loseEdge("isolating", network::isolate);
    }

    /** The script records what both guests hear, and prints the recovery time. */
    @ParameterizedTest
    @CsvSource({"mesh, chromium", "mesh, firefox", "janus, chromium", "janus, firefox"})
    void scenario09SoundReturnsAfterACrashedEdge(String media, String browser) throws Exception {
        Programs.need("chromium", "firefox-esr", "pulseaudio", "parec", "janus");
        site.useMedia(media);
        site.console("trestle edge drain dmz2");
        PageScript.Action undrain = () -> site.console("trestle edge undrain dmz2");
        List<String> steps = PageScript.run(
                network.on(DmzNetwork.GUEST),
                "edge-loss.mjs",
                Map.of("no_proxy", "*"),
                Map.of(
                        "UNDRAIN",
                        undrain,
                        "KILL THE EDGE",
                        () -> site.service("dmz1").kill()),
                browser,
                link,
                insideLink(),
                network.on(DmzNetwork.OFFICE).stream()
                        .map(word -> "'" + word.replace("'", "'\\''") + "'")
                        .collect(Collectors.joining(" ")));
        assertEquals(List.of("recovered from joining", "recovered from the loss of the edge"), steps);
    }

    /** Drains the second edge while the guests join, so that the first one carries both the session and the media. */
    private void loseEdge(String how, Consumer<String> fault) throws IOException {
        site.console("trestle edge drain dmz2");
        try (Guest ann = joinOutside("Ann", "&relay");
                Guest ben = joinInside("Ben")) {
            ann.awaitVideo();
            ben.awaitVideo();
            site.console("trestle edge undrain dmz2");
            ann.mark();
            long lost = System.currentTimeMillis();
            fault.accept("dmz1");
            ann.say("meanwhile");

            assertEquals(1, ben.awaitMessage("meanwhile"));
            long video = Math.max(ann.awaitVideo(), ben.awaitVideo());
            assertEquals(site.publicAddress("dmz2"), ann.mediaPath().get(1));
            assertEquals(List.of(), ann.timesOf("new"), "Ann had to log in again");
            TimeLimits.check(
                    "resumption after " + how + " an edge",
                    ann.timesOf("resumed").get(0) - lost,
                    5_000);
            TimeLimits.check("video after " + how + " an edge", video - lost, 10_000);
        }
    }

    @Test
    void scenario12KeyRotationAndRemovalOfAnEdgeKeepTheCall() throws IOException {
        String removed = site.publicAddress("dmz2");
        OutsideClient.RelayLogin old = through("dmz2").relayLogin(USER, removed);
        try (Guest ann = joinOutside("Ann", "&relay");
                Guest ben = joinInside("Ben")) {
            ann.awaitVideo();
            site.console("trestle turn credentials rotate");
            OutsideClient.RelayLogin rotated = through("dmz2").relayLogin(USER, removed);
            assertEquals(0, allocate(removed, rotated));
            assertEquals(0, allocate(removed, old));
            assertEquals(401, allocate(site.publicAddress("dmz1"), rotated));
            assertEquals(401, allocate(network.address(Segment.INSIDE, "node1"), rotated));
            ann.awaitVideo();

            site.console("trestle edge remove dmz2");
            long closing = Await.untilTrue(
                    Await.TIMEOUT,
                    () -> "the tunnels close: " + connections("dmz2", "sport = :5291"),
                    () -> connections("dmz2", "sport = :5291").isEmpty());
            TimeLimits.check("closing the tunnels of a removed edge", closing, 1_000);
            assertNotEquals(0, allocate(removed, rotated));
            ann.say("still-here");
            assertEquals(1, ben.awaitMessage("still-here"));
            ann.awaitVideo();
            ben.awaitVideo();
        } finally {
            site.enrollAgain("dmz2", network.address(Segment.INNER, "dmz2"));
        }
    }

    /** Returns the error code of an allocation, or 0. */
    private static int allocate(String relay, OutsideClient.RelayLogin login) throws IOException {
        try (RelayedCall allocation =
                RelayedCall.open(relay, OutsideClient.TURN_PORT, login.username(), login.password())) {
            return allocation.code();
        }
    }

    /** An upgrade is a restart with other files. No earlier release has an edge, so the processes restart with the same ones. */
    @Test
    void scenario15NoJoinFailsDuringARollingRestart() throws Exception {
        AtomicInteger joins = new AtomicInteger();
        CompletableFuture<Void> finished = new CompletableFuture<>();
        FutureTask<Void> guests = new FutureTask<>(() -> {
            while (!finished.isDone()) {
                joinOutside("Guest" + joins.get(), "").close();
                joins.incrementAndGet();
            }
            return null;
        });
        new Thread(guests, "guests").start();
        Runnable awaitJoin = () -> {
            int before = joins.get();
            Await.untilTrue(
                    Await.TIMEOUT.multipliedBy(2),
                    () -> "a guest joins",
                    () -> joins.get() > before || guests.isDone());
        };
        try {
            awaitJoin.run();
            for (String node : NODES) {
                // The drain does not finish while UDP allocations of closed pages remain, so the package limits its
                // wait too.
                site.console(node, "trestle node drain");
                site.awaitOutput(
                        node, "trestle node status", "Leader: no\nClient sessions: 0\nCall bridge connections: 0\n");
                site.service(node).stop();
                awaitJoin.run();
                site.repair();
            }
            for (String edge : EDGES) {
                site.console("trestle edge drain " + edge);
                site.awaitOutput("node1", "trestle edge status " + edge, "draining, 0 clients");
                site.service(edge).stop();
                awaitJoin.run();
                site.repair();
            }
            awaitJoin.run();
        } finally {
            finished.complete(null);
            guests.get();
        }
        System.out.println("measured: " + joins + " guests joined during the rolling restart");
        assertTrue(joins.get() > NODES.size() + EDGES.size());
    }
}
