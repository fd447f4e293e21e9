package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.node.console.CommandDispatcher;
import org.trestle.node.console.ConsoleCommand;

class NodeSubsystemsTest {
    @Test
    void definitionsMatchTheCommandsOfARunningNode(@TempDir Path data) throws IOException {
        CommandDispatcher running = new FakeNode(data).commands();
        CommandDispatcher defined = NodeSubsystems.described();
        assertEquals(lines(running), lines(defined));
        assertEquals(running.helpJson(), defined.helpJson());
    }

    private static List<String> lines(CommandDispatcher commands) {
        return commands.commands().stream().map(ConsoleCommand::line).toList();
    }
}
