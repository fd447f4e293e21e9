package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.trestle.operations.cluster.ReadinessMonitor;
import org.trestle.runtime.shell.ConsoleServer;

/** Scripts wait for READY in the log and then run their first command immediately. */
@Tag("slow")
@Tag("selection")
final class ReadyTest {
    @Test
    void theConsoleListensWhenReadyIsLogged(@TempDir Path place) throws Exception {
        int base = SshConsoleFixture.freePort();
        Path file = Files.writeString(place.resolve("node.conf"), """
                trestle {
                  data = data
                  listen { address = 127.0.0.1, client = %d, component = %d, cluster = %d, web = null, ssh = %d }
                  turn.enabled = false
                }
                """.formatted(base, base + 1, base + 2, base + 3));
        Path socket = place.resolve("data").resolve(ConsoleServer.SOCKET);
        CompletableFuture<Boolean> listened = new CompletableFuture<>();
        AppenderBase<ILoggingEvent> reader = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent line) {
                if (line.getMessage().startsWith("READY")) {
                    listened.complete(Files.exists(socket));
                }
            }
        };
        reader.start();
        Logger log = (Logger) LoggerFactory.getLogger(ReadinessMonitor.class);
        log.setLevel(Level.INFO);
        log.addAppender(reader);
        Node node = Node.start(NodeOptions.load(file, null));
        try {
            assertTrue(listened.get(60, TimeUnit.SECONDS), "the console's socket exists");
        } finally {
            node.close();
            log.detachAppender(reader);
            log.setLevel(null);
        }
    }
}
