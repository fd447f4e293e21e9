package org.trestle.operations.restart;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.json.Json;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.RecordingTerminal;
import org.trestle.runtime.shell.ConsoleException;

/** The order of the steps, and what remains after each failure. {@code PackageIT} restarts real nodes. */
final class NodeRestartTest implements RestartTarget {
    private static final String HELD = "{'holder':'a'}";
    private static final String AWAY = "{'connectedTo':[]}";
    private static final String EARLIER_END = "'endedCalls':[{'at':'2020-01-01T00:00:00Z','count':1}]";

    private final Map<String, String> options = new HashMap<>();
    private final List<String> steps = new ArrayList<>();
    private String state = "FOLLOWER";
    private String peers = "{'id':'1','name':'a','version':'1.6.0'},{'id':'2'}";
    private String slot = "{'holder':null}";
    private String stateAfterwards = state;
    private String slotAfterwards = slot;
    private int failingStep;
    private int interruptedStep;
    private boolean stops = true;
    private boolean stopped;
    private int calls;
    private int callsAfterDrain;
    private String unmoved = ",'unmoved':[]";

    /** The status of the node's bridge before the drain, after it, and after the restart; empty if there is none. */
    private List<String> bridge = List.of();

    private Duration waited = Duration.ZERO;
    private final RecordingTerminal terminal = new RecordingTerminal();
    private final NodeRestart restart =
            new NodeRestart(this, new ConsoleRequest(List.of(), options, terminal, true, null));

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            member         | take, drain --wait 60s, take, restart
            forced         | take --force --wait 600s, drain --wait 5s, take --force --wait 600s, restart
            witness        | take, restart
            alone          | take, restart
            without quorum | take, restart
            """)
    void takesTheStepsThatTheNodeNeeds(String node, String expected) throws Exception {
        if (node.equals("forced")) {
            options.putAll(Map.of("--force", "", "--wait", "10m", "--drain", "5"));
            slot = "{'blocked':'b is broken'}";
        } else if (node.equals("witness")) {
            peers = peers.replace("'name'", "'witness':true,'name'");
        } else if (node.startsWith("alone")) {
            peers = peers.replace(",{'id':'2'}", "");
        } else if (node.equals("without quorum")) {
            state = stateAfterwards = "NO QUORUM";
        }

        assertTrue(restart.run().lines().get(0).startsWith("a has restarted with version 1.6.0"));
        assertEquals(expected, String.join(", ", steps));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            1 | take
            3 | take, drain --wait 60s, take, undrain, release
            4 | take, drain --wait 60s, take, restart, undrain, release
            """)
    void aNodeThatDoesNotRestartReturnsToService(int step, String expected) {
        failingStep = step;
        assertFails("step " + step, expected);
    }

    @Test
    void anIncompleteDrainDoesNotPreventTheRestart() throws Exception {
        failingStep = 2;
        restart.run();
        assertTrue(stopped);
    }

    @ParameterizedTest
    @CsvSource({"3, 2, 2 relayed calls", "1, 1, 1 relayed call"})
    void theRelayedCallsThatEndAreCountedBeforehandAndInTheResult(int before, int left, String ended) throws Exception {
        calls = before;
        callsAfterDrain = left;

        String result = restart.run().lines().get(0);

        assertTrue(result.endsWith("The restart has ended " + ended), result);
        String shown = terminal.shown();
        assertTrue(
                shown.matches("(?s).*has " + before + " relayed call.*--drain 1h.*the restart ends " + ended
                        + "\n.*restarting a.*"),
                shown);
        assertFalse(shown.contains("The drain continues"), shown);
    }

    @Test
    void callsThatEndDuringTheDrainAreNotReportedAsEnded() throws Exception {
        calls = 2;
        assertTrue(restart.run().lines().get(0).endsWith("has lost no service"));
    }

    @Test
    void aStandaloneNodeCountsItsCallsToo() throws Exception {
        peers = peers.replace(",{'id':'2'}", "");
        calls = 2;
        assertTrue(restart.run().lines().get(0).endsWith("has ended 2 relayed calls"));
    }

    private String restartWithBridge(String afterDrain, String afterRestart) throws ConsoleException {
        bridge = List.of("{'connectedTo':['a'],'calls':2," + EARLIER_END + "}", afterDrain, afterRestart);
        return restart.run().lines().get(0);
    }

    @Test
    void aBridgeThatHasMovedIsNotMentioned() throws Exception {
        String earlier = "{'connectedTo':['b']," + EARLIER_END + "}";
        assertTrue(restartWithBridge(earlier, earlier).endsWith("has lost no service"));
    }

    @Test
    void aBridgeThatReachesNoOtherNodeIsNamed() throws Exception {
        unmoved = ",'unmoved':[{'address':'cb1.example.com','state':'staying'}]";
        String result = restartWithBridge("{'connectedTo':['a']}", "{'connectedTo':['a']}");
        assertTrue(result.contains("no service. The call bridge cb1.example.com reaches no other node"), result);
    }

    @Test
    void aBridgeThatStaysAwayIsAwaitedAndNamed() throws Exception {
        String result = restartWithBridge(AWAY, AWAY);
        assertTrue(result.contains(", and serves. The call bridge cb1.example.com has not connected again"), result);
        assertEquals(Duration.ofMinutes(2), waited);
    }

    @Test
    void theEndedCallsOfABridgeThatHasReturnedAreCounted() throws Exception {
        String result =
                restartWithBridge(AWAY, "{'connectedTo':['a'],'endedCalls':[{'at':'2021-01-01T00:00:00Z','count':2}]}");
        assertTrue(result.contains(", and serves. The call bridge cb1.example.com has lost 2 calls"), result);
    }

    @Test
    void theDrainOfThePreviousReleaseIsNotTrusted() throws Exception {
        unmoved = "";
        String result = restartWithBridge(AWAY, "{'connectedTo':['a']}");
        assertTrue(
                result.contains(", and serves. The call bridge cb1.example.com had no connection after the drain"),
                result);
    }

    @Test
    void aMemberOfAnUnsupportedReleaseIsNotTouched() {
        peers = peers.replace("1.6.0", "1.5.0");
        assertFails("it runs version 1.5.0, and a rolling upgrade needs " + Cluster.PREVIOUS_RELEASE, "");
    }

    @Test
    void anInterruptionEndsTheDrain() {
        interruptedStep = 2;
        assertFails("interrupted", "take, drain --wait 60s, undrain, release");
    }

    @Test
    void aFailedRepairKeepsTheOperatorsDrainAndTheIncompleteRestart() {
        peers = peers.replace("'name'", "'draining':true,'name'");
        slot = "{'incompleteHere':true,'blocked':'a is broken'}";
        stops = false;
        assertFails("has not restarted", "take, drain --wait 60s, take, restart");
    }

    @Test
    void aBlockedSlotIsRefusedAtOnce() {
        slot = "{'blocked':'b is broken'}";
        assertFails("a was not restarted, because b is broken", "");
    }

    @Test
    void aWrongTimeChangesNothing() {
        options.put("--drain", "soon");
        assertFails("is not a duration", "");
    }

    @Test
    void aLostServiceIsAFailure() {
        slotAfterwards = "{'incompleteHere':true,'incomplete':'a has lost HTTPS'}";
        assertFails("incomplete: a has lost HTTPS", "take, drain --wait 60s, take, restart");
    }

    @Test
    void aLostQuorumIsAFailure() {
        stateAfterwards = "NO QUORUM";
        assertFails("does not serve again", "take, drain --wait 60s, take, restart");
    }

    private void assertFails(String reason, String expectedSteps) {
        String message = assertThrows(ConsoleException.class, restart::run).getMessage();
        assertTrue(message.contains(reason), message);
        assertEquals(expectedSteps, String.join(", ", steps));
    }

    @Override
    public Map<String, Object> query(String command) throws ConsoleException {
        String json = "{}";
        if (command.equals("xmpp cluster status")) {
            json = "{'state':'%s','self':'1','peers':[%s]}".formatted(state, peers);
        } else if (command.equals("node status")) {
            json = "{'allocations':" + calls + unmoved + "}";
        } else if (command.equals("xmpp callbridge list")) {
            json = bridge.isEmpty() ? json : "{'callbridges':[{'callbridge':'cb1','connectedTo':['a']}]}";
        } else if (command.equals("xmpp callbridge status cb1")) {
            String status = bridge.get(stopped ? 2 : steps.size() - 1);
            json = "{'bridges':[{'address':'cb1.example.com'," + status.substring(1) + "]}";
        } else if (command.endsWith("status")) {
            json = slot;
        } else {
            execute(command);
        }
        return Json.read(json.replace('\'', '"'));
    }

    @Override
    public void execute(String command) throws ConsoleException {
        steps.add(command.replaceFirst("node (restart-slot )?", ""));
        if (steps.size() == failingStep) {
            throw new ConsoleException("step " + failingStep);
        }
        if (steps.size() == interruptedStep) {
            restart.cancel();
        }
        slot = command.contains("take") ? HELD : slot;
        if (command.startsWith("node drain")) {
            calls = callsAfterDrain;
            if (calls > 0) {
                throw new ConsoleException("a is not empty. The drain continues; see its status");
            }
        }
    }

    @Override
    public void restart() throws ConsoleException {
        execute("restart");
        if (stops) {
            stopped = true;
            state = stateAfterwards;
            slot = slotAfterwards;
        }
    }

    @Override
    public boolean hasStopped() {
        return stopped;
    }

    @Override
    public void pause(Duration time) {
        waited = waited.plus(time);
    }
}
