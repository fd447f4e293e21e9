package org.trestle.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the systemd unit does before it sends SIGTERM. Stub programs stand for nodes of this release and earlier ones. */
final class StopCommandTest {
    private static final String REPLICATING = "{\"sessions\":7,\"replicating\":false}";

    @TempDir
    Path home;

    private Path script;
    private Path calls;

    @BeforeEach
    void install() throws IOException {
        Files.createDirectory(home.resolve("bin"));
        script = Files.copy(
                Path.of("src/dist/lib/before-stop"),
                Files.createDirectory(home.resolve("lib")).resolve("before-stop"));
        calls = Files.createFile(home.resolve("calls"));
        stub("sleep", "");
        stub("setpriv", "while [ \"$1\" != sh ]; do shift; done; exec \"$@\"");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            7 trestle.service restart running | healthy | restart-slot take, drain --wait 60s
            7 reboot.target   start   waiting | healthy | restart-slot take, drain --wait 60s
            7 trestle.service stop    running | healthy | restart-slot take --stop, drain --wait 60s
            7 poweroff.target start   waiting | healthy | restart-slot take --stop, drain --wait 60s
            7 trestle.service restart running | witness | restart-slot take
            7 trestle.service restart running | alone   | ''
            """)
    void takesTheSlotBeforeItDrains(String job, String state, String expected) throws Exception {
        stub("systemctl", "echo '" + job + "'");
        stubNode(true, REPLICATING, state);

        assertEquals(expected, run("service", "self", 0));
    }

    @ParameterizedTest
    @CsvSource({
        "turn, 1, restart-slot take",
        "restart, 0, 'restart-slot take, restart-slot take --force --wait 5m, drain --wait 60s'"
    })
    void onlyARestartThatCannotBeCancelledFollowsAnIncompleteOne(String mode, int exit, String expected)
            throws Exception {
        stubNode(true, REPLICATING, "healthy");
        stub("trestle", """
                shift
                case $* in
                  'status --json') echo '%s' ;;
                  'restart-slot status'*) echo '{"holder":null,"incomplete":"b has lost a service"}' ;;
                  *) echo "$*" >>'%s'; [ "$*" != 'restart-slot take' ] ;;
                esac""".formatted(REPLICATING, calls));

        assertEquals(expected, run(mode, "", exit));
    }

    @Test
    void doesNothingForANodeThatHasDied() throws Exception {
        stubNode(true, REPLICATING, "healthy");

        assertEquals("", run("service", "", 0));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            healthy                                 | 0 | drain
            healthy other-drains other-down healthy | 0 | drain
            healthy healthy other-drains healthy    | 0 | drain, undrain, drain
            other-down                              | 1 | ''
            no-quorum                               | 0 | ''
            draining                                | 0 | ''
            witness                                 | 0 | ''
            """)
    void aReleaseWithoutASlotUsesItsDrainAsALock(String states, int exit, String expected) throws Exception {
        stubNode(false, REPLICATING, states.split(" "));

        assertEquals(expected, run("turn", "", exit));
    }

    @ParameterizedTest
    @CsvSource({"7, ''", "0, 'drain, drain --wait 60s'"})
    void drainsOnlyIfThatEndsNoSession(int sessions, String expected) throws Exception {
        stubNode(false, "{\"sessions\":" + sessions + ",\"allocations\":0}", "healthy");

        assertEquals(expected, run("restart", "", 0));
    }

    /** The cluster passes through the states, one for each query, and stays in the last. */
    private void stubNode(boolean hasSlot, String nodeStatus, String... states) throws IOException {
        List<String> lines = new ArrayList<>();
        for (String state : states) {
            lines.add(clusterStatus(state));
        }
        Path file = Files.write(home.resolve("states"), lines);
        stub("xmpp", "head -n 1 '" + file + "'; sed -i '1{$!d}' '" + file + "'");
        stub("trestle", """
                shift
                case $* in
                  'status --json') echo '%s' ;;
                  'restart-slot status') %s ;;
                  *) echo "$*" >>'%s' ;;
                esac""".formatted(nodeStatus, hasSlot, calls));
    }

    private static String clusterStatus(String state) {
        String own = List.of("witness", "draining").contains(state) ? ",'" + state + "':true" : "";
        String others = ",{'id':'b'" + (state.equals("other-drains") ? ",'draining':true" : "") + "},{'id':'c'}";
        return "{'state':'%s','self':'a','quorum':{'mayLose':%d},'peers':[{'id':'a'%s}%s]}"
                .formatted(
                        state.equals("no-quorum") ? "NO QUORUM" : "FOLLOWER",
                        state.equals("other-down") ? 0 : 1,
                        own,
                        state.equals("alone") ? "" : others)
                .replace('\'', '"');
    }

    private void stub(String name, String text) throws IOException {
        Path file = Files.writeString(home.resolve("bin").resolve(name), "#!/bin/sh\n" + text + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    /** Returns the commands with which the script has changed the node. */
    private String run(String mode, String pid, int exit) throws IOException, InterruptedException {
        Shell.Result result = Shell.tryRun("env", "MAINPID=" + pid, "sh", script.toString(), mode);
        assertEquals(exit, result.exit(), result.text());
        return String.join(", ", Files.readAllLines(calls));
    }
}
