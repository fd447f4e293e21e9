package org.trestle.deploy.diagnostics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.FakeTime;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RawClient;

/** A single node with a wrong clock. The tests run the commands that its alarms recommend. */
@Tag("system")
final class ClockIT {
    private static final int YEAR_SECONDS = 365 * 86_400;
    private static final String PASSWORD = "green tea 42";
    private static final Pattern ARCHIVED = Pattern.compile("stamp='([^']+)'.*?<body>(\\w+)</body>");

    private final TestResources closing = new TestResources();
    private FakeTime clock;
    private NodeProcess node;

    @BeforeEach
    void start() throws Exception {
        assumeTrue(FakeTime.isInstalled(), "libfaketime is not installed (.ci/run installs it)");
        clock = closing.add(new FakeTime());
        int base = Ports.free(NodeProcess.PORTS, List.of("127.0.0.1"));
        node = closing.add(ProcessCluster.of(1, base, number -> "127.0.0.1", number -> clock.wrapper()))
                .node(1);
        node.start();
        node.awaitConsole();
        node.command("xmpp", "domain", ProcessCluster.DOMAIN);
        for (String user : List.of("ann@", "bob@")) {
            node.commandWithInput(
                    PASSWORD + "\n", "xmpp", "user", "add", user + ProcessCluster.DOMAIN, "--password-file", "-");
        }
        Await.untilTrue(Await.TIMEOUT, node::tail, node::listens);
    }

    @AfterEach
    void stop() {
        closing.close();
    }

    private void startWithClock(int aheadSeconds) throws IOException {
        clock.add(aheadSeconds);
        node.start();
        node.awaitConsole();
        Await.untilTrue(Await.TIMEOUT, node::tail, node::listens);
    }

    /** Sends a message, and returns each archived one with the number of years by which its date is wrong. */
    private List<String> chat(String text) throws IOException {
        try (RawClient ann = RawClient.tls(node, "127.0.0.1")) {
            ann.login(ProcessCluster.DOMAIN, "ann", PASSWORD);
            ann.write(
                    "<message type='chat' to='bob@" + ProcessCluster.DOMAIN + "'><body>" + text + "</body></message>");
            ann.write("<iq type='set' id='q'><query xmlns='urn:xmpp:mam:2'/></iq>");
            return ARCHIVED.matcher(ann.await("(?s).*<fin "))
                    .results()
                    .map(message -> message.group(2) + " " + yearsAhead(Instant.parse(message.group(1))))
                    .toList();
        }
    }

    private static long yearsAhead(Instant date) {
        return Math.round((double) Duration.between(Instant.now(), date).toSeconds() / YEAR_SECONDS);
    }

    private String alarms() {
        return node.command("xmpp", "alarms", "--json");
    }

    private void followAdviceOf(String alarm) {
        Await.untilTrue(Await.TIMEOUT, this::alarms, () -> alarms().contains(alarm));
        Matcher advice = Pattern.compile(alarm + ".*?run \\\\\"([a-z ]+)").matcher(alarms());
        assertTrue(advice.find(), this::alarms);
        node.command(advice.group(1).split(" ", -1));
        assertFalse(alarms().contains(alarm), this::alarms);
    }

    private void awaitRepair() {
        Await.untilTrue(
                Await.TIMEOUT,
                node::tail,
                () -> !node.command("xmpp", "clock", "status").matches("(?s).*(Future|Repair).*"));
    }

    @Test
    void aJumpDeletesNothingUntilItIsConfirmed() throws Exception {
        chat("before");
        clock.add(YEAR_SECONDS);
        Await.untilTrue(Await.TIMEOUT, this::alarms, () -> alarms().contains("clockJumped"));
        assertEquals(List.of("before 0", "running 0"), chat("running"));

        node.kill();
        startWithClock(YEAR_SECONDS);
        // A new limit is enforced by the next run of the maintenance. The repair below takes a later run.
        node.command("xmpp", "store", "limits", "--retention", "30", "--force");
        assertEquals(List.of("before 0", "running 0", "restarted 1"), chat("restarted"));
        node.stop();
        startWithClock(0);
        awaitRepair();
        assertEquals(List.of("before 0", "running 0", "restarted 0", "corrected 0"), chat("corrected"));

        clock.add(YEAR_SECONDS);
        followAdviceOf("clockJumped");
        node.command("xmpp", "store", "limits", "--retention", "31");
        Await.untilTrue(
                Await.TIMEOUT,
                node::tail,
                () -> node.command("xmpp", "store", "usage", "--json").contains("\"archivedMessages\":0"));
        assertEquals(List.of("confirmed 1"), chat("confirmed"));
    }

    @Test
    void dataWithAFutureDateIsRepairedOnRequest() throws Exception {
        chat("before");
        node.stop();
        startWithClock(YEAR_SECONDS);
        chat("future");
        node.stop();
        Files.delete(node.directory().resolve("time")); // An earlier release has no such file.
        startWithClock(0);
        assertEquals(List.of("before 0", "future 1", "frozen 1"), chat("frozen"));

        followAdviceOf("storeTimeAhead");
        awaitRepair();
        assertEquals(List.of("before 0", "future 0", "frozen 0", "after 0"), chat("after"));
    }
}
