package org.trestle.deploy.install;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.deploy.support.Shell;

/** What the systemd unit does before it sends SIGTERM. Stub programs stand for nodes of this release and the previous one. */
final class StopCommandTest {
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
        stub("setpriv", "while [ \"$1\" != sh ]; do shift; done; exec \"$@\"");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            7 trestle.service restart running | member  | restart-slot take --unconditional, drain --wait 60s
            7 reboot.target   start   waiting | member  | restart-slot take --reboot, drain --wait 60s
            7 trestle.service stop    running | member  | restart-slot take --stop, drain --wait 60s
            7 poweroff.target start   waiting | member  | restart-slot take --stop, drain --wait 60s
            7 trestle.service restart running | witness | restart-slot take --unconditional
            7 trestle.service restart running | alone   | ''
            """)
    void takesTheSlotBeforeItDrains(String job, String node, String expected) throws Exception {
        stub("systemctl", "echo '" + job + "'");
        stubNode(node, true);

        assertEquals(expected, run("service", "self", 0));
    }

    @Test
    void aStopThatCannotBeCanceledContinuesWithoutItsTurn() throws Exception {
        stub("systemctl", "");
        stubNode("member", false);

        assertEquals("restart-slot take --stop, drain --wait 60s", run("service", "self", 0));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            7 trestle.service stop waiting 8 reboot.target   start waiting | self | restart-slot take --reboot
            7 trestle.service stop waiting 8 poweroff.target start waiting | self | restart-slot take --stop
            7 trestle.service stop waiting 8 reboot.target   start waiting | 0    | ''
            7 trestle-shutdown.service stop running                        | self | ''
            """)
    void aMachineWaitsForTheTurnOfANodeThatWillStop(String jobs, String process, String expected) throws Exception {
        stub("systemctl", "if [ $1 = show ]; then echo " + process + "; else echo '" + jobs + "'; fi");
        stubNode("member", true);

        assertEquals(expected, run("machine", "", 0));
    }

    @Test
    void doesNothingForANodeThatHasDied() throws Exception {
        stubNode("member", true);

        assertEquals("", run("service", "", 0));
    }

    private void stubNode(String kind, boolean getsItsTurn) throws IOException {
        String status = "{'self':'a','peers':[{'id':'a'%s}%s]}"
                .formatted(kind.equals("witness") ? ",'witness':true" : "", kind.equals("alone") ? "" : ",{'id':'b'}");
        stub("xmpp", "echo '" + status.replace('\'', '"') + "'");
        stub("trestle", """
                shift
                echo "$*" >>'%s'; [ "$1" = drain ] || %s""".formatted(calls, getsItsTurn));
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
