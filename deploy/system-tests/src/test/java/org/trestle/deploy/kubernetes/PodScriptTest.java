package org.trestle.deploy.kubernetes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.deploy.support.Shell;

/** Runs the chart's script as pod 3 of five, with shell functions in place of the DNS and the commands. */
@Tag("system")
final class PodScriptTest {
    private static final String STUBS = """
            sleep() { [ "$1" != 60 ]; }
            wait() { command wait; expired=yes; }
            trestle() {
              echo "trestle $*" | tee -a calls
              [ "$1" != config ] || ! grep wrong trestle.conf || return
              [ "$2" != restart-slot ] || ! { head -n 1 refusals | grep . && sed -i 1d refusals; } 2>/dev/null
            }
            xmpp() { echo "xmpp $*: this node has left its cluster"; }
            """;
    private static final String PODS =
            "calls-?.*) n=${2#calls-}; echo \"10.0.0.${n%%.*}  $2\" ;; calls-size-3.*) echo 10.1.0.3 ;;";

    @TempDir
    Path folder;

    private String run(String mode, String dns) throws Exception {
        Files.writeString(folder.resolve("pods"), "calls-0 calls-1 calls-2 calls-3 calls-4\n");
        String script = Files.readString(Path.of("src/helm/pod"))
                .replaceAll("/(etc|var/lib)/trestle", folder.toString())
                .replace(">/proc/1/fd/1", "")
                .replace("exec trestle", "trestle");
        String getent = "getent() { case $2 in " + dns + " *) return 2 ;; esac; }\n";
        return Shell.run(
                "env", "POD=calls-3", "NAMESPACE=default", "sh", "-c", STUBS + getent + script + "wait", "pod", mode);
    }

    private boolean leaves(String dns) throws Exception {
        String commands = run("stop", dns);
        assertTrue(commands.contains("node drain"), commands);
        return commands.contains("cluster remove");
    }

    @Test
    void aPodLeavesOnlyIfALowerPodIsTheLast() throws Exception {
        assertFalse(leaves(PODS + "calls-last.*) echo 10.0.0.4 ;;"));
        assertFalse(leaves(PODS + "calls-last.*) echo 10.0.0.3 ;;"));
        assertFalse(leaves(PODS), "the last pod is down");
        assertFalse(leaves(""), "the DNS is down");
        assertFalse(leaves("*) echo 192.0.2.1 ;;"), "a wildcard answers");
        assertTrue(leaves(PODS + "calls-last.*) echo 10.0.0.2 ;;"));
    }

    @Test
    void aPodLeavesAlthoughTheDnsHasCachedTheEarlierSize() throws Exception {
        assertTrue(leaves(PODS + "calls-last.*) if [ $expired ]; then echo 10.0.0.2; else echo 10.0.0.4; fi ;;"));
    }

    /** The node refuses the slot twice. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            another pod is down      | did not get the restart slot | calls-ready.*) echo 10.0.0.1 ;;                   | take take take drain take
            the DNS is down too      | did not get the restart slot | kubernetes.*) return 2 ;;                         | take take take drain take
            all pods stop            | did not get the restart slot | ''                                                | take drain take
            all stop, with wildcards | did not get the restart slot | *) echo 192.0.2.1 ;;                              | take drain take
            this pod is scaled away  | did not get the restart slot | calls-[lr]*) echo 10.0.0.2 ;;                     | take drain
            this pod is broken       | no node is running           | calls-ready.*) echo 10.0.0.1 ;;                   | take drain take
            """)
    void aPodWaitsForItsTurnWhileThatProtectsOthers(String situation, String refusal, String dns, String steps)
            throws Exception {
        Files.writeString(folder.resolve("refusals"), (refusal + "\n").repeat(2));

        run("stop", PODS + dns + " kubernetes.*) echo 10.96.0.1 ;;");

        assertEquals(
                steps,
                Files.readString(folder.resolve("calls"))
                        .replaceAll(".*(take|drain).*\n", "$1 ")
                        .strip(),
                situation);
    }

    @Test
    void aPodDoesNotStartWithChangedOptionsThatFailTheCheck() throws Exception {
        Files.createDirectory(folder.resolve("cluster"));
        Path options = Files.writeString(folder.resolve("trestle.conf"), "right");
        assertTrue(run("node", "").contains("config check"));

        Files.writeString(options, "wrong");
        String refusal = assertThrows(IOException.class, () -> run("node", "")).getMessage();
        assertTrue(refusal.endsWith("config check --config node.conf\nwrong\n"), refusal);

        Files.writeString(options, "right");
        assertEquals("trestle run --config node.conf\n", run("node", ""));
    }
}
