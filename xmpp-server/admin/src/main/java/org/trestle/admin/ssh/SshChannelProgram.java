package org.trestle.admin.ssh;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.apache.sshd.server.Environment;
import org.apache.sshd.server.ExitCallback;
import org.apache.sshd.server.channel.ChannelSession;
import org.apache.sshd.server.command.Command;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The server side of one SSH channel: its streams and a dedicated thread, which may block. */
// NullAway is suppressed because the SSH server sets the stream fields before it starts a command.
@SuppressWarnings("NullAway.Init")
abstract class SshChannelProgram implements Command {
    private static final Logger log = LoggerFactory.getLogger(SshChannelProgram.class);

    private final Executor threads;
    private InputStream in;
    private OutputStream out;
    private OutputStream err;
    private ExitCallback exit;

    /** @param threads rejects a task when all threads are busy */
    SshChannelProgram(Executor threads) {
        this.threads = threads;
    }

    /** Runs the program and returns its exit code. An {@link IOException} means that the client has disconnected. */
    abstract int run(ChannelSession channel, Environment environment) throws IOException;

    final InputStream in() {
        return in;
    }

    final OutputStream out() {
        return out;
    }

    final OutputStream err() {
        return err;
    }

    @Override
    public final void start(ChannelSession channel, Environment environment) throws IOException {
        try {
            threads.execute(() -> exit.onExit(runGuarded(channel, environment)));
        } catch (RejectedExecutionException full) {
            err.write("FAILURE: too many commands are running on this node; try again in a moment\r\n"
                    .getBytes(StandardCharsets.UTF_8));
            err.flush();
            exit.onExit(1);
        }
    }

    private int runGuarded(ChannelSession channel, Environment environment) {
        try {
            return run(channel, environment);
        } catch (IOException failure) {
            log.debug("ssh: the operator disconnected before the command ended: {}", failure.getMessage());
        } catch (RuntimeException unexpected) {
            // An internal error ends this channel but not the SSH server.
            log.error("ssh: a command failed unexpectedly", unexpected);
        }
        return 1;
    }

    @Override
    public void destroy(ChannelSession channel) {}

    @Override
    public final void setInputStream(InputStream stream) {
        in = stream;
    }

    @Override
    public final void setOutputStream(OutputStream stream) {
        out = stream;
    }

    @Override
    public final void setErrorStream(OutputStream stream) {
        err = stream;
    }

    @Override
    public final void setExitCallback(ExitCallback callback) {
        exit = callback;
    }
}
