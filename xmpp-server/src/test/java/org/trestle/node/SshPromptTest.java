package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.apache.sshd.client.session.ClientSession;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.auth.accounts.Operator.Role;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleCommand;

/** Tests the interactive SSH prompt. */
@Timeout(120)
@Tag("slow")
final class SshPromptTest {
    private static final String UP = "\u001bOA";

    private final CountDownLatch begun = new CountDownLatch(1);
    private final CountDownLatch slow = new CountDownLatch(1);
    private SshConsoleFixture console;
    private SshPromptClient ops;

    @BeforeEach
    void open(@TempDir Path data) throws Exception {
        console = new SshConsoleFixture(data, ConsoleCommand.change("slow", "", "waits for the test", request -> {
            begun.countDown();
            try {
                slow.await();
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
            }
            return Confirmation.of("at last");
        }));
        console.adminAccounts.operator("ops", Role.ADMIN);
        ops = new SshPromptClient(console.logIn("ops", "top-secret"), console.name);
    }

    @AfterEach
    void close() {
        slow.countDown();
        console.close();
    }

    @Test
    void wordsAreShortenedCompletedAndExplained() throws Exception {
        assertTrue(ops.type("xm cl st").startsWith("State: STANDALONE"));
        assertEquals("FAILURE: \"xmpp do\" is ambiguous: it may be doctor or domain", ops.type("xm do example.com"));
        ops.press("xmpp clu\tst\t");
        ops.until("xmpp cluster status");
        assertTrue(ops.type(" --check").startsWith("State: STANDALONE"));
        ops.press("user add carol ?");
        String choice = ops.until("--password-file");
        assertTrue(choice.contains("  admin") && choice.contains("  audit"), choice);
        ops.until("> user add carol"); // the line has been restored
        ops.press("\u0003");
        ops.until("> ");
        assertEquals("SUCCESS: message set", ops.type("xmpp motd add \"How are you?\""));
    }

    @Test
    void passwordsAreAskedForTwiceAndNeitherShownNorRemembered() throws Exception {
        ops.done("xmpp domain example.com");
        String output = ops.type("xmpp user add alice@example.com", "her secret", "her secret");
        assertEquals("SUCCESS: user alice@example.com added", output);
        ops.type("turn credentials joe letmein example.com");
        ops.type("turn credentails joe letmein example.com");
        ops.press(UP);
        assertFalse(ops.until("xmpp user add alice@example.com").contains("letmein"));
    }

    @Test
    void ctrlCLeavesACommandAndNotTheConsole() throws Exception {
        ops.press("slow\r");
        begun.await();
        ops.press("\u0003");
        ops.until("may still complete");
        assertTrue(ops.type("xmpp status").startsWith("STATUS"));
        ops.press("exit\r");
        SshConsoleFixture.until("the shell has ended", ops::isClosed);
    }

    @Test
    void programsHaveNoPrompt() throws Exception {
        console.adminAccounts.operator("script", Role.API);
        try (ClientSession session = console.logIn("script", "top-secret")) {
            assertTrue(new SshPromptClient(session).until("xmpp status").contains("is an API account"));
        }
    }
}
