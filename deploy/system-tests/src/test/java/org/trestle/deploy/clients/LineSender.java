package org.trestle.deploy.clients;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;

/**
 * Runs a program that sends each line of its input as a message, and then disconnects in the usual way of its library. Its arguments
 * are its JID, the recipient, the server, and optionally a second server on which it resumes. It prints {@code online},
 * {@code resumed}, {@code received BODY}, and {@code abandoned NUMBER} for an unacknowledged message that its library does not resend.
 */
final class LineSender implements AutoCloseable {
    static final String PASSWORD = "the password of all senders";
    static final Path SCRIPTS = Path.of("system-tests/src/test").toAbsolutePath();
    private static final String COMPILED = "line_sender";

    enum Library {
        SMACK("Smack"),
        SLIXMPP("slixmpp"),
        XMPP_JS("xmpp.js"),
        STROPHE_JS("Strophe.js"),
        STANZA_JS("StanzaJS"),
        AIOXMPP("aioxmpp"),
        NBXMPP("nbxmpp"),
        LIBSTROPHE("libstrophe"),
        GO_SENDXMPP("go-sendxmpp");

        final String title;

        Library(String title) {
            this.title = title;
        }

        /** aioxmpp resends its newest stanza first. */
        boolean keepsOrder() {
            return this != AIOXMPP;
        }

        boolean resumes() {
            return this != GO_SENDXMPP;
        }
    }

    record Server(String host, int clientPort, int webPort) {
        static Server of(NodeProcess node) {
            return new Server(node.address(), node.clientPort(), node.sharedPort());
        }

        String addressFor(Library library) {
            return host + ":" + (library == Library.STROPHE_JS || library == Library.STANZA_JS ? webPort : clientPort);
        }
    }

    final Library library;
    final String user;
    private final Path log;
    private final Process process;
    private final Writer input;
    private int sent;

    LineSender(Library library, String user, String recipient, List<Server> servers, Path directory)
            throws IOException {
        this.library = library;
        this.user = user;
        this.log = directory.resolve(user + ".log");
        ProcessBuilder builder = new ProcessBuilder(command(recipient, servers))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().put("PASSWORD", PASSWORD);
        builder.environment().put("HOME", directory.toString());
        this.process = builder.start();
        this.input = process.outputWriter(StandardCharsets.UTF_8);
    }

    /** Skips the test if a library is missing, and compiles the C++ program into this directory. */
    static void prepare(Path directory) throws IOException, InterruptedException {
        Programs.need("go-sendxmpp", "node", "g++");
        for (String module : List.of("slixmpp", "aioxmpp", "nbxmpp")) {
            Programs.needPythonModule(module);
        }
        assumeTrue(Files.exists(Path.of("/usr/include/strophe.h")), "skipped: libstrophe-dev is not installed");
        assumeTrue(
                Files.isDirectory(SCRIPTS.resolve("javascript/node_modules/stanza")),
                "skipped: stanza is not installed (npm ci in deploy/system-tests/src/test/javascript)");
        Shell.run(
                "g++",
                SCRIPTS + "/cpp/line_sender.cpp",
                "-o",
                directory.resolve(COMPILED).toString(),
                "-lstrophe");
    }

    private List<String> command(String recipient, List<Server> servers) {
        List<String> command = new ArrayList<>(
                switch (library) {
                    case SMACK ->
                        List.of(
                                System.getProperty("java.home") + "/bin/java",
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-cp",
                                System.getProperty("java.class.path"),
                                SmackLineSender.class.getName());
                    case SLIXMPP -> List.of(Programs.PYTHON, SCRIPTS + "/python/line_sender.py");
                    case AIOXMPP -> List.of(Programs.PYTHON, SCRIPTS + "/python/line_sender_aioxmpp.py");
                    case NBXMPP -> List.of(Programs.PYTHON, SCRIPTS + "/python/line_sender_nbxmpp.py");
                    case LIBSTROPHE -> List.of(log.resolveSibling(COMPILED).toString());
                    case XMPP_JS, STROPHE_JS, STANZA_JS ->
                        List.of("node", SCRIPTS + "/javascript/line-sender.mjs", library.title);
                    case GO_SENDXMPP ->
                        List.of(
                                "go-sendxmpp",
                                "-i",
                                "-n",
                                "-j",
                                servers.get(0).addressFor(library),
                                "-p",
                                PASSWORD,
                                "-u");
                });
        command.addAll(List.of(user + "@" + ProcessCluster.DOMAIN, recipient));
        if (library != Library.GO_SENDXMPP) {
            servers.forEach(server -> command.add(server.addressFor(library)));
        }
        return command;
    }

    /** Sends messages whose bodies begin with consecutive numbers. */
    void send(int count) {
        try {
            for (int i = 0; i < count; i++) {
                input.write(sent++ + " is a line of a report\n");
            }
            input.flush();
        } catch (IOException ended) {
            throw new UncheckedIOException(toString(), ended);
        }
    }

    static int numberOf(String body) {
        return Integer.parseInt(body.split(" ", 2)[0]);
    }

    int sent() {
        return sent;
    }

    /** Returns the numbers of the messages for which the program has printed this event. */
    List<Integer> numbers(String event) {
        return output().stream()
                .filter(line -> line.startsWith(event + " "))
                .map(line -> numberOf(line.substring(event.length() + 1)))
                .toList();
    }

    /** Returns the number of sessions that the program has begun. */
    long logins() {
        return output().stream().filter("online"::equals).count();
    }

    boolean hasResumed() {
        return output().contains("resumed");
    }

    private List<String> output() {
        try {
            String text = Files.readString(log);
            return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    void exit() throws IOException, InterruptedException {
        input.close();
        assertTrue(process.waitFor(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS), () -> "still running: " + this);
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }

    @Override
    public String toString() {
        return user + " "
                + output().stream()
                        .filter(line -> !line.matches("(received|abandoned) .*"))
                        .toList();
    }
}
