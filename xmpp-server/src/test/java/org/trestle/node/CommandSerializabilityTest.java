package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.Terminal;

/** A command that another one overtakes between its checks and its commit must end as in one of their two serial orders. */
@Tag("slow")
final class CommandSerializabilityTest {
    private static final String FAILED = "(failed)";

    @TempDir
    Path data;

    @ParameterizedTest(name = "{1} and {2}")
    @CsvSource(delimiter = '|', textBlock = """
    xmpp multi_domain add b.test | xmpp domain b.test | xmpp multi_domain del b.test | xmpp anonymous enable b.test
    xmpp multi_domain add b.test | xmpp anonymous enable b.test | xmpp multi_domain del b.test | xmpp multi_domain add b.test; xmpp anonymous list
    xmpp multi_domain list | xmpp domain b.test | xmpp domain c.test | xmpp multi_domain list
    xmpp callbridge list | xmpp callbridge add-secret cb --secret-file - | xmpp multi_domain add cb.a.test | xmpp multi_domain list
    xmpp callbridge list | xmpp callbridge add-secret cb --secret-file - | xmpp callbridge add-secret CB --secret-file - | xmpp callbridge list
    xmpp callbridge add cb | xmpp callbridge grant cb | xmpp callbridge del cb | xmpp callbridge add-secret cb --secret-file -; xmpp callbridge list
    xmpp component add sms | xmpp component grant sms roster | xmpp component grant sms upload | xmpp component grant sms message
    user add ops admin --password-file - | user key add ops ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDlms0iNjKenh9NDsjLBEO8toiyti4Ap2IlZdwsyt/K2 | user del ops | user ssh
    turn credentials rotate; turn credentials rotate | turn credentials retire 1 | turn credentials retire 2 | turn credentials retire 1
    xmpp upload enable | xmpp upload limits --file 5MiB | xmpp upload limits --days 90 | xmpp upload limits
    xmpp room defaults reset | xmpp room defaults set --persistent on | xmpp room defaults set --history 5 | xmpp room defaults
    xmpp jitsi enable m.test | xmpp jitsi configure m.test --wait-for-host on | xmpp jitsi disable m.test | xmpp jitsi enable m.test; xmpp jitsi configure m.test
    """)
    void endsAsASerialOrder(String setup, String one, String other, String view) throws IOException {
        List<Map<String, String>> serial =
                List.of(outcome(setup, one, other, view, false), outcome(setup, other, one, view, false));
        for (Map<String, String> raced :
                List.of(outcome(setup, one, other, view, true), outcome(setup, other, one, view, true))) {
            assertTrue(serial.contains(raced), () -> raced + " is none of " + serial);
        }
    }

    private Map<String, String> outcome(String setup, String first, String second, String view, boolean overtakes)
            throws IOException {
        FakeNode node = new FakeNode(Files.createTempDirectory(data, "node"));
        CommandDispatcher commands = node.commands();
        String prepared = run(commands, "xmpp domain a.test; " + setup);
        assertFalse(prepared.contains(FAILED), prepared);
        Map<String, String> outputs = new TreeMap<>();
        Runnable runFirst = () -> outputs.put(first, run(commands, first));
        if (overtakes) {
            node.tables.beforeNextCommit(runFirst);
        } else {
            runFirst.run();
        }
        outputs.put(second, run(commands, second));
        assertFalse(outputs.get(first).contains(FAILED), outputs::toString);
        outputs.put("afterwards", run(commands, view));
        return outputs;
    }

    private static String run(CommandDispatcher commands, String lines) {
        StringBuilder output = new StringBuilder();
        for (String line : lines.split("; ")) {
            int exit = assertDoesNotThrow(() -> commands.run(
                    new CommandLineInvocation("trestle", List.of(line.split(" "))), new PipedTerminal(output)));
            output.append(exit == 0 ? "" : FAILED);
        }
        return output.toString();
    }

    /** Its standard input can be read only once. */
    private static final class PipedTerminal implements Terminal {
        private final StringBuilder output;
        private String input = "correct-horse-battery";

        PipedTerminal(StringBuilder output) {
            this.output = output;
        }

        @Override
        public void out(String text) {
            output.append(text);
        }

        @Override
        public void err(String text) {}

        @Override
        public byte[] file(String name) {
            byte[] content = input.getBytes(StandardCharsets.UTF_8);
            input = "";
            return content;
        }

        @Override
        public String secret(String prompt) {
            throw new AssertionError(prompt);
        }
    }
}
