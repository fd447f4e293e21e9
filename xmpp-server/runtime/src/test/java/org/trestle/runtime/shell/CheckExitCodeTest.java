package org.trestle.runtime.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Monitoring systems read the exit code 1 as a warning, and 2 as a failure of the service. */
final class CheckExitCodeTest {
    @TempDir
    Path directory;

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();

    private int status(String... options) throws IOException {
        List<String> words = new ArrayList<>(List.of("--node", directory.toString(), "status"));
        words.addAll(List.of(options));
        return CommandLineClient.type("xmpp", words, output, output);
    }

    private ServerSocketChannel socketThatAcceptsNothing() throws IOException {
        return ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(directory.resolve(ConsoleServer.SOCKET)));
    }

    @Test
    void aNodeThatHasStoppedOrCrashedFailsTheCheck() throws IOException {
        assertEquals(2, status("--check"));
        socketThatAcceptsNothing().close();
        assertEquals(2, status("--check", "--json"));
        assertTrue(output.toString(UTF_8).contains("\"code\":\"unreachable\""), output::toString);
        assertEquals(1, status());
    }

    @Test
    void theCheckRunsWhileOtherCommandsAreRefused() throws Exception {
        try (ConsoleServer server = ConsoleServer.open(directory, 0, (invocation, terminal) -> 0)) {
            assertEquals(1, status());
            assertEquals(0, status("--check"));
        }
    }

    @Test
    @Tag("slow")
    void aNodeThatAcceptsTheCommandAndHangsFailsTheCheck() throws Exception {
        CompletableFuture<Integer> exit = new CompletableFuture<>();
        try (ConsoleServer server = ConsoleServer.open(directory, 1, (invocation, terminal) -> exit.join())) {
            assertEquals(2, status("--check"));
            assertTrue(output.toString(UTF_8).contains("runs, but does not answer"), output::toString);
        } finally {
            exit.complete(0);
        }
    }
}
