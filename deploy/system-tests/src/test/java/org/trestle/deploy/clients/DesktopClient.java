package org.trestle.deploy.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ProcessCluster;

/** Runs a desktop client on a virtual display. The test writes its account and reads its messages in the client's databases. */
final class DesktopClient implements ReconnectingPeer, AutoCloseable {
    static final String PASSWORD = "a-desktop-password";

    private static final Pattern RESUMED = Pattern.compile("[<:]resumed ");

    /** The clients. Their options only make them log their streams. */
    enum Program {
        GAJIM(
                "gajim --loglevel .nbxmpp.connection=INFO",
                ".config/gajim/settings.sqlite",
                """
                UPDATE settings SET settings = json_set(settings, '$.use_keyring', json('false')) WHERE name = 'app';
                INSERT INTO account_settings VALUES ('test', json_object('contact', json_object(), 'group_chat', json_object(), 'account',
                    json_object('address', '%s', 'password', '%s', 'resource', 'desktop', 'active', json('true'))))""",
                ".local/share/gajim/logs.db",
                "SELECT text FROM message ORDER BY pk"),
        DINO(
                "stdbuf -oL dino --print-xmpp=all",
                ".local/share/dino/dino.db",
                "INSERT INTO account (bare_jid, password, resourcepart, enabled) VALUES ('%s', '%s', 'desktop', 1)",
                ".local/share/dino/dino.db",
                "SELECT body FROM message ORDER BY id");

        private final String command;
        private final String settingsFile;
        private final String addAccount;
        private final String historyFile;
        private final String selectMessages;

        Program(String command, String settingsFile, String addAccount, String historyFile, String selectMessages) {
            this.command = command;
            this.settingsFile = settingsFile;
            this.addAccount = addAccount;
            this.historyFile = historyFile;
            this.selectMessages = selectMessages;
        }
    }

    private final Program program;
    private final Path home;
    private final List<String> session = new ArrayList<>();
    private @Nullable Process process;

    /**
     * @param image the output of the script {@code desktop-image}
     * @param wrapper the command prefix that selects the machine
     */
    DesktopClient(Program program, String image, List<String> wrapper, Path directory) throws IOException {
        this.program = program;
        home = Files.createDirectory(directory.resolve(user()));
        session.addAll(wrapper);
        session.addAll(List.of("unshare", "--mount", "--pid", "--fork", "--kill-child"));
        session.addAll(List.of("system-tests/src/test/sh/desktop-session", image, home.toString()));
    }

    String user() {
        return program.name().toLowerCase(Locale.ROOT);
    }

    String address() {
        return user() + "@" + ProcessCluster.DOMAIN;
    }

    /** Lets a first start create the client's databases, and adds the account to them. */
    void configure(String nameServer, Path trustedCertificate) throws IOException, SQLException {
        Files.writeString(home.resolve("resolv.conf"), "nameserver " + nameServer + "\n");
        Files.copy(trustedCertificate, home.resolve("trusted.crt"));
        // The window appears when the databases are complete, and the session ends with its shell.
        Process first = launch(program.command + " & xdotool search --sync --onlyvisible --class " + user());
        Await.untilTrue(Await.TIMEOUT, () -> "a window is opened by " + this, () -> !first.isAlive());
        assertEquals(0, first.exitValue(), this::toString);
        try (Connection settings = open(program.settingsFile);
                Statement statement = settings.createStatement()) {
            statement.executeUpdate(program.addAccount.formatted(address(), PASSWORD));
        }
    }

    void start() throws IOException {
        launch(program.command);
    }

    private Process launch(String script) throws IOException {
        List<String> command = new ArrayList<>(session);
        command.addAll(List.of("sh", "-c", script));
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(home.resolve("log").toFile())
                .start();
        return process;
    }

    /** Returns the texts of the client's history that begin with the prefix, in the order in which it has stored them. */
    List<String> messages(String prefix) {
        return Await.until(Await.TIMEOUT, () -> "the history is readable: " + this, this::read).stream()
                .filter(text -> text.startsWith(prefix))
                .toList();
    }

    /** Returns null while the client has locked its history. */
    private @Nullable List<String> read() {
        try (Connection history = open(program.historyFile);
                Statement statement = history.createStatement();
                ResultSet rows = statement.executeQuery(program.selectMessages)) {
            List<String> texts = new ArrayList<>();
            while (rows.next()) {
                texts.add(Objects.requireNonNullElse(rows.getString(1), ""));
            }
            return texts;
        } catch (SQLException locked) {
            return null;
        }
    }

    private Connection open(String file) throws SQLException {
        return DriverManager.getConnection("jdbc:sqlite:" + home.resolve(file));
    }

    @Override
    public String label() {
        return program.name().charAt(0) + user().substring(1);
    }

    /** Counts only resumptions (XEP-0198), and not new logins. */
    @Override
    public long reconnections() {
        return RESUMED.matcher(log()).results().count();
    }

    private String log() {
        try {
            return new String(Files.readAllBytes(home.resolve("log")), StandardCharsets.UTF_8);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Kills the session, and waits until all its processes have ended. */
    @Override
    public void close() {
        if (process != null) {
            // The only child is the first process of the namespace, and unshare exits when that is empty.
            process.children().findFirst().orElse(process.toHandle()).destroyForcibly();
            process.onExit().join();
            process = null;
        }
    }

    @Override
    public String toString() {
        String log = log();
        return user() + ", whose log ends with:\n" + log.substring(Math.max(0, log.length() - 4_000));
    }
}
