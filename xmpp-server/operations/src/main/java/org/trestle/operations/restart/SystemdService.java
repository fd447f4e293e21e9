package org.trestle.operations.restart;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.trestle.base.error.ErrorCategory;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The systemd service whose main process is a node.
 *
 * @param properties the lines of {@code systemctl show}
 */
record SystemdService(String unit, long pid, List<String> properties) {
    /** This file tells {@code before-stop} that the process in it has had its turn and its drain. */
    private static final Path PREPARED = Path.of("/run/trestle-restart.pid");

    private static final Duration QUERY_TIMEOUT = Duration.ofMinutes(1);

    /** The unit's own timeouts are shorter. */
    private static final Duration RESTART_TIMEOUT = Duration.ofHours(1);

    private static final Pattern PATH_LIST = Pattern.compile("(ReadWrite|ReadOnly|Inaccessible)Paths=.*");
    private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"|\\S+");
    private static final String REQUIRED_FILE = " (ignore_errors=no)";

    /** Throws if the process is not the main process of a service, so that no other program is restarted in its place. */
    static SystemdService of(RunningProcess process) throws IOException {
        String unit = process.service();
        List<String> properties = run(QUERY_TIMEOUT, "systemctl", "show", "--", unit)
                .output()
                .lines()
                .toList();
        if (!properties.contains("MainPID=" + process.pid())) {
            throw new IOException("another program of " + unit + " has started it");
        }
        return new SystemdService(unit, process.pid(), properties);
    }

    /** Throws if this user may not restart the service, or if systemd would stop it and then fail to start it. */
    void requireRestartable() throws ConsoleException {
        if (!System.getProperty("user.name").equals("root")) {
            throw new ConsoleException(
                    ErrorCategory.FORBIDDEN, "only root can restart " + unit + "; repeat the command with sudo");
        }
        List<String> obstacles = obstacles();
        if (!obstacles.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the node was not restarted, because " + unit + " could not start again: "
                            + String.join(". Also, ", obstacles));
        }
    }

    List<String> obstacles() {
        return properties.stream()
                .<String>mapMulti((line, found) -> {
                    String name = line.substring(0, line.indexOf('=') + 1);
                    String value = line.substring(name.length());
                    if (name.equals("LoadState=") && !value.equals("loaded")) {
                        found.accept("its unit is " + value + "; run \"systemctl status " + unit + "\"");
                    } else if (line.equals("NeedDaemonReload=yes")) {
                        found.accept("its unit has changed on disk; run \"systemctl daemon-reload\"");
                    } else {
                        requiredPaths(line, value).stream()
                                .filter(path -> path.startsWith("/") && Files.notExists(Path.of(path)))
                                .forEach(path -> found.accept(name + path + " names a missing path; create it, or run "
                                        + "\"systemctl edit " + unit + "\" and put a - before it"));
                    }
                })
                .toList();
    }

    /** An optional path in a list begins with a hyphen. */
    private static List<String> requiredPaths(String line, String value) {
        if (line.startsWith("EnvironmentFiles=") && value.endsWith(REQUIRED_FILE) && !value.matches(".*[*?\\[].*")) {
            return List.of(value.substring(0, value.length() - REQUIRED_FILE.length()));
        }
        return PATH_LIST.matcher(line).matches()
                ? WORD.matcher(value)
                        .results()
                        .map(word -> word.group(1) == null ? word.group() : word.group(1))
                        .toList()
                : List.of();
    }

    /** Returns when the service has started. */
    void restart() throws ConsoleException {
        try {
            Files.writeString(PREPARED, Long.toString(pid));
            Subprocess restart;
            try {
                restart = run(RESTART_TIMEOUT, "systemctl", "restart", "--", unit);
            } finally {
                Files.deleteIfExists(PREPARED);
            }
            if (restart.exit() != 0) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        unit + " has failed to restart: " + failureOfStart(restart) + "; see \"journalctl -u " + unit
                                + "\"");
            }
        } catch (IOException failure) {
            throw new ConsoleException("cannot restart " + unit + ": " + failure.getMessage(), failure);
        }
    }

    /** Returns the node's own reason if the journal ends with one, and otherwise that of systemctl. */
    private String failureOfStart(Subprocess restart) throws IOException {
        return run(QUERY_TIMEOUT, "journalctl", "--output=cat", "--lines=10", "--unit=" + unit)
                .output()
                .lines()
                .filter(line -> line.startsWith("trestle: "))
                .reduce((earlier, later) -> later)
                .orElse(restart.output().lines().findFirst().orElse(""));
    }

    private static Subprocess run(Duration timeout, String... command) throws IOException {
        return Subprocess.run(new ProcessBuilder(command), "", timeout);
    }
}
