package org.trestle.bridge.janus.process;

import java.io.IOException;
import java.io.InputStream;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Runs Janus as an instance of {@code trestle-janus@.service}. For each connection to {@code trestle-janus.socket}, systemd
 * starts a shell as a temporary user in a sandbox. The bridge thus needs no privilege to run Janus as another user.
 */
record SystemdJanusLauncher(Path socket) implements JanusLauncher {
    /** The environment variable in which {@code trestle-bridge.service} names the socket. */
    static final String SOCKET_VARIABLE = "TRESTLE_JANUS_SOCKET";

    /** Runs the script with a background process that kills Janus when the bridge closes the connection. */
    private static final String KILLED_ON_CLOSE = """
            {
            exec 3<&0
            (read -r _ <&3; kill -KILL $$) >/dev/null 2>&1 &
            exec 3<&-
            %s}
            """;

    @Override
    public Running start(String script) throws IOException {
        SocketChannel channel;
        try {
            channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
        } catch (IOException refused) {
            throw new IOException(
                    "cannot connect to " + socket + " (" + refused.getMessage()
                            + "); run \"systemctl start trestle-janus.socket\"",
                    refused);
        }
        Running running = new Service(channel);
        try {
            Channels.newOutputStream(channel)
                    .write(KILLED_ON_CLOSE.formatted(script).getBytes(StandardCharsets.UTF_8));
        } catch (IOException closed) {
            running.kill();
            throw closed;
        }
        return running;
    }

    @Override
    public @Nullable String warning() {
        return null;
    }

    private record Service(SocketChannel channel) implements Running {
        @Override
        public String description() {
            return "an instance of trestle-janus@.service";
        }

        @Override
        public InputStream output() {
            return Channels.newInputStream(channel);
        }

        @Override
        public void kill() {
            try {
                channel.close();
            } catch (IOException alreadyBroken) {
                // The descriptor is released anyway, so the service sees the end of its input.
            }
        }

        @Override
        public String awaitExit() {
            return "its service has ended";
        }
    }
}
