package org.trestle.runtime.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ConsoleSocketAddressTest {
    @TempDir
    private Path scratch;

    private Path directoryOf(int bytes) throws Exception {
        return Files.createDirectory(scratch.resolve(
                "d".repeat(Math.max(1, bytes - scratch.toString().length() - 1))));
    }

    @ParameterizedTest
    @ValueSource(ints = {95, 96, 97, 250})
    void commandsReachADataDirectoryOfAnyLength(int bytes) throws Exception {
        Path data = directoryOf(bytes);
        try (var _ = ConsoleServer.open(data, 1, (_, _) -> 7)) {
            assertTrue(NodeProcessProbe.hasConsole(data));
            OutputStream none = OutputStream.nullOutputStream();
            assertEquals(7, CommandLineClient.type("xmpp", List.of("--node", data.toString(), "status"), none, none));
        }
        assertFalse(NodeProcessProbe.hasConsole(data));
    }

    @Test
    void theLinkIsRemoved() throws Exception {
        Path data = directoryOf(250);
        Path link;
        try (ConsoleSocketAddress address = new ConsoleSocketAddress(data.resolve(ConsoleServer.SOCKET))) {
            link = address.address().getPath().resolveSibling("");
            assertTrue(Files.isSameFile(data, link));
        }
        assertFalse(Files.exists(link.resolveSibling("")));
        assertTrue(Files.exists(data));
    }
}
