package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.node.console.Commands;
import org.trestle.node.console.Verb;

class CapabilitiesTest {
    @Test
    void definitionsMatchTheCommandsOfARunningNode(@TempDir Path data) throws IOException {
        Commands running = new FakeNode(data).commands();
        Commands defined = Capabilities.described();
        assertEquals(lines(running), lines(defined));
        assertEquals(running.described(), defined.described());
    }

    private static List<String> lines(Commands commands) {
        return commands.verbs().stream().map(Verb::line).toList();
    }
}
