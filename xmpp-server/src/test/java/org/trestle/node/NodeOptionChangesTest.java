package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.runtime.shell.CommandLineInvocation;

/** Two real nodes compare their options. */
@Tag("slow")
@Tag("selection")
final class NodeOptionChangesTest extends RunningNodeFixture {
    private static final String TIMING = "cluster { election = 2 s, lease = 10 s, submit = 30 s }\n";
    private static final String LINE = "trestle.web.monitors = [\"192.0.2.0/24\"]";

    @Test
    void theJoinAndTheDoctorNameADifferenceAndThenThePendingRestart(@TempDir Path one, @TempDir Path two)
            throws Exception {
        try (Node first = start(one, "node.name = xmpp1, web.monitors = [\"192.0.2.0/24\"]");
                Node second = start(two, "node.name = xmpp2")) {
            node = first;
            String join = run("cluster invite").replaceFirst("(?s).*xmpp (cluster join \\S+ \\S+).*", "$1");
            node = second;
            assertContains(LINE, run(join));
            assertContains("xmpp2 differs from xmpp1", doctor(first));

            Path file = two.resolve("node.conf");
            Files.writeString(file, LINE + "\n", StandardOpenOption.APPEND);
            String report = doctor(first);
            assertContains("a restart of xmpp2 is pending", report);
            assertFalse(report.contains("differs from"), report);

            Files.writeString(file, "trestle.no-such-option = 1\n", StandardOpenOption.APPEND);
            assertContains("xmpp2 would not start again with its configuration", doctor(first));
        }
    }

    private static Node start(Path place, String options) throws Exception {
        return startNode(place, SshConsoleFixture.freePort(), TIMING + options);
    }

    private static String doctor(Node node) throws Exception {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        node.commands()
                .run(
                        new CommandLineInvocation("xmpp", List.of("doctor")),
                        new Help.OutputOnlyTerminal(new PrintStream(text, true, StandardCharsets.UTF_8)));
        return text.toString(StandardCharsets.UTF_8);
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
