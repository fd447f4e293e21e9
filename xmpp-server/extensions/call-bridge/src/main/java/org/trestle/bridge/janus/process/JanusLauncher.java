package org.trestle.bridge.janus.process;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Starts Janus processes, isolated from the bridge as far as this host allows. Janus parses packets from the internet, so
 * it must not be able to read the secrets of the bridge or of a node. It gets no core dumps, because they would contain
 * the keys of its calls. Each process ends when the bridge does.
 */
public interface JanusLauncher {
    /** One Janus process. Thread-safe. */
    interface Running {
        /** Describes the process for the log. The text completes "Janus is running as". */
        String description();

        /** Returns the output of Janus, which ends when the process does. */
        InputStream output();

        /** Kills Janus, which has no state to save. Does not block. */
        void kill();

        /** Waits until the process has ended, and describes its end. */
        String awaitExit() throws InterruptedException;
    }

    /** Runs a script from {@link JanusConfigWriter} in a shell. */
    Running start(String script) throws IOException;

    /** Returns a warning if Janus is not isolated from the bridge, and otherwise null. */
    @Nullable
    String warning();

    /**
     * Selects the launcher for this host.
     *
     * @param directory receives the configuration of Janus, unless systemd runs it
     * @throws IOException if a required program is missing
     */
    static JanusLauncher forThisHost(Path directory) throws IOException {
        String socket = System.getenv(SystemdJanusLauncher.SOCKET_VARIABLE);
        return socket == null ? new ChildJanusLauncher(directory) : new SystemdJanusLauncher(Path.of(socket));
    }
}
