package org.trestle.node;

import static org.trestle.operations.backup.BackupTerminal.assertContains;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.operations.backup.BackupTerminal;
import org.trestle.runtime.console.CommandDispatcher;

final class ContactFileTest {
    private final BackupTerminal terminal = new BackupTerminal();

    @Test
    void eachColumnIsUnderstoodHarmlessOrRefused(@TempDir Path data) throws IOException {
        CommandDispatcher node = new FakeNode(data).commands();
        terminal.run(node, 0, "xmpp domain example.com");
        terminal.run(node, 0, "xmpp user add ann");
        terminal.run(node, 0, "xmpp user add bob");
        String command = "xmpp user import-contacts list.csv";

        terminal.save("list.csv", "user,host,contact\nann,branch.example,bob");
        assertContains("column 2 (host); to ignore", terminal.run(node, 1, command));
        terminal.save("list.csv", "jid,blocked\nann,bob");
        assertContains("column 2 (blocked); to ignore", terminal.run(node, 1, command));
        for (String text : new String[] {
            "user,ignore host,Contact 1,Contact name\nann,branch.example,bob,Robert", "user1,name,user2\nann,Ann,bob"
        }) {
            terminal.save("list.csv", text);
            assertContains("SUCCESS: 2 users", terminal.run(node, 0, command));
        }
    }
}
