package org.trestle.admin.ssh;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.sshd.server.Environment;
import org.apache.sshd.server.channel.ChannelSession;
import org.jline.reader.EndOfFileException;
import org.jline.reader.UserInterruptException;
import org.jline.terminal.Terminal.Signal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.Operator;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/** The interactive shell, which reads and runs commands in a loop. */
final class SshShell extends SshChannelProgram {
    private static final Logger log = LoggerFactory.getLogger(SshShell.class);
    private static final List<String> EXIT_COMMANDS = List.of("exit", "quit", "logout");

    private final Dependencies dependencies;
    private final Executor threads;

    /**
     * The dependencies of the shell.
     *
     * @param node the node name shown in the prompt
     */
    record Dependencies(String node, CommandLineRunner lines, SshAccounts callers, Prompt.Help help) {}

    SshShell(Dependencies dependencies, Executor threads) {
        super(threads);
        this.dependencies = dependencies;
        this.threads = threads;
    }

    @Override
    int run(ChannelSession channel, Environment environment) throws IOException {
        String name = channel.getSession().getUsername();
        Operator caller = dependencies.callers().find(name);
        try (SshTerminal screen = SshTerminal.open(environment, in(), out())) {
            if (caller != null && caller.role() == Operator.Role.API) {
                screen.err(caller.name() + " is an API account; pass a command: ssh -p 2222 " + caller.name()
                        + "@node xmpp status\n");
                return 1;
            }
            screen.out("Type \"?\" for help, Tab to complete a word, or \"exit\" to log out.\n");
            Prompt prompt = new Prompt(dependencies.node(), screen, dependencies.help());
            int last = 0;
            while (caller != null) {
                String line;
                try {
                    line = prompt.read(ConsoleCommand.Permission.of(caller.role()))
                            .strip();
                } catch (UserInterruptException dropped) {
                    continue;
                } catch (EndOfFileException failure) {
                    return last;
                }
                if (EXIT_COMMANDS.contains(line)) {
                    return last;
                }
                caller = dependencies.callers().find(name);
                if (caller != null && !line.isEmpty()) {
                    last = run(line, caller, screen);
                }
            }
            screen.err("this account no longer has SSH access\n");
            return 1;
        }
    }

    /**
     * Runs a command on a separate thread. As on the local console, Ctrl-C detaches from the command without cancelling
     * it; its further terminal operations then fail.
     */
    private int run(String line, Operator caller, SshTerminal screen) {
        AtomicBoolean detached = new AtomicBoolean();
        CountDownLatch finished = new CountDownLatch(1);
        int[] exit = {1};
        screen.terminal().handle(Signal.INT, signal -> {
            detached.set(true);
            finished.countDown();
        });
        try {
            threads.execute(() -> {
                try {
                    exit[0] = dependencies.lines().run(line, caller, new DetachableTerminal(screen, detached));
                } catch (IOException exception) {
                    log.debug("ssh: the operator \"{}\" detached from a command", caller.name());
                } finally {
                    finished.countDown();
                }
            });
            finished.await();
        } catch (RejectedExecutionException full) {
            screen.err("FAILURE: too many commands are running on this node; try again in a moment\n");
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        } finally {
            screen.terminal().handle(Signal.INT, org.jline.terminal.Terminal.SignalHandler.SIG_IGN);
        }
        if (detached.get()) {
            screen.err("^C\nthe command may still complete in the background\n");
        }
        return exit[0];
    }

    /** Forwards to the terminal until the operator detaches with Ctrl-C. */
    private record DetachableTerminal(SshTerminal screen, AtomicBoolean detached) implements Terminal {
        private SshTerminal attached() throws IOException {
            if (detached.get()) {
                throw new IOException("the operator has detached from the command");
            }
            return screen;
        }

        @Override
        public boolean isScreen() {
            return screen.isScreen();
        }

        @Override
        public void out(String text) throws IOException {
            attached().out(text);
        }

        @Override
        public void live(String text) throws IOException {
            attached().live(text);
        }

        @Override
        public void err(String text) throws IOException {
            attached().err(text);
        }

        @Override
        public byte[] file(String name) throws IOException, ConsoleException {
            return attached().file(name);
        }

        @Override
        public String secret(String prompt) throws IOException, ConsoleException {
            return attached().secret(prompt);
        }
    }
}
