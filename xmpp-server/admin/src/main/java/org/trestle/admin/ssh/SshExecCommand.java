package org.trestle.admin.ssh;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executor;
import org.apache.sshd.server.Environment;
import org.apache.sshd.server.channel.ChannelSession;
import org.trestle.auth.accounts.Operator;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/**
 * Runs a command from an SSH exec request, such as {@code ssh admin@node xmpp cluster status}, and returns its exit
 * code to the client.
 */
final class SshExecCommand extends SshChannelProgram {
    /** The maximum size of standard input in bytes, the same as on the local console. */
    private static final int MAX_INPUT_BYTES = 16 << 20;

    private final String line;
    private final CommandLineRunner lines;
    private final SshAccounts callers;

    SshExecCommand(String line, CommandLineRunner lines, SshAccounts callers, Executor threads) {
        super(threads);
        this.line = line;
        this.lines = lines;
        this.callers = callers;
    }

    @Override
    int run(ChannelSession channel, Environment environment) throws IOException {
        Operator caller = callers.find(channel.getSession().getUsername());
        Streams streams = new Streams();
        if (caller == null) {
            streams.err("FAILURE: this account no longer has SSH access\n");
            return 1;
        }
        if (line.startsWith("scp ")) {
            streams.err("FAILURE: only SFTP is supported for file transfers; use sftp, or scp without -O\n");
            return 1;
        }
        if (environment.getPtyModes().isEmpty()) {
            return lines.run(line, caller, streams);
        }
        try (SshTerminal screen = SshTerminal.open(environment, in(), out())) {
            return lines.run(line, caller, screen);
        }
    }

    /** The streams of a session without a pseudo-terminal, which cannot prompt for input. */
    private final class Streams implements Terminal {
        @Override
        public void out(String text) throws IOException {
            write(SshExecCommand.this.out(), text);
        }

        @Override
        public void live(String text) throws IOException {
            out(text);
        }

        @Override
        public void err(String text) throws IOException {
            write(SshExecCommand.this.err(), TerminalEscaper.lines(text));
        }

        private static void write(OutputStream to, String text) throws IOException {
            to.write(text.getBytes(StandardCharsets.UTF_8));
            to.flush();
        }

        @Override
        public byte[] file(String name) throws IOException, ConsoleException {
            if (!name.equals("-")) {
                throw SshTerminal.notUploaded(name);
            }
            byte[] content = in().readNBytes(MAX_INPUT_BYTES + 1);
            if (content.length > MAX_INPUT_BYTES) {
                throw new ConsoleException("standard input is larger than 16 MiB");
            }
            return content;
        }

        @Override
        public String secret(String prompt) throws ConsoleException {
            throw new ConsoleException("cannot prompt without a terminal; use ssh -t");
        }
    }
}
