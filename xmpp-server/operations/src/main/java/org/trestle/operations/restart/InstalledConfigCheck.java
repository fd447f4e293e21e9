package org.trestle.operations.restart;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.protocol.json.Json;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Runs {@code trestle config check} for a running node. It is a separate process, because after an upgrade the installed
 * release must judge the file, and not the one that runs.
 *
 * @param home the directory of the distribution, or null if the launcher was not used
 * @param arguments the arguments of the node's {@code trestle run}
 * @param environment the node's variables, to which its file may refer
 */
public record InstalledConfigCheck(
        @Nullable String home, Programs.Arguments arguments, Map<String, String> environment) {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** These would give the check the node's heap, agents and log files. */
    private static final Set<String> JAVA_OPTIONS =
            Set.of("TRESTLE_JAVA_OPTS", "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");

    /** Returns the check that a node runs for itself, which also has the restrictions of its systemd unit. */
    public static InstalledConfigCheck ofThisProcess(Programs.Arguments arguments) {
        return new InstalledConfigCheck(System.getProperty("trestle.home"), arguments, System.getenv());
    }

    /** Throws if the check fails or cannot run. A node without a file has nothing to check. Blocks. */
    public void require() throws ConsoleException {
        Path config = arguments.config();
        if (config == null) {
            return;
        }
        if (home == null) {
            throw notChecked(
                    new IOException("bin/trestle has not started the node, so the installed release is unknown"));
        }
        ProcessBuilder builder = new ProcessBuilder("/bin/sh", "-s");
        builder.environment().clear();
        Subprocess check;
        try {
            check = Subprocess.run(builder, script(home, config), TIMEOUT);
        } catch (IOException failure) {
            throw notChecked(failure);
        }
        if (check.exit() != 0) {
            Map<String, @Nullable Object> result = Json.read(check.lastLine());
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this node keeps running, because it must not restart unless you correct its configuration or add "
                            + "--force. \"trestle config check\" fails: "
                            + (result == null ? check.output().replace('\n', ' ') : result.get("error")));
        }
    }

    private static ConsoleException notChecked(IOException reason) {
        return new ConsoleException(
                ErrorCategory.CONFLICT,
                "this node keeps running, because its configuration could not be checked: " + reason.getMessage()
                        + ". Run \"trestle config check\" yourself as the node's user, and then add --force",
                reason);
    }

    /** The variables are set by the script, because they may be secret. */
    private String script(String installation, Path config) {
        Path data = arguments.data();
        return environment.entrySet().stream()
                        .filter(each -> each.getKey().matches("[A-Za-z_]\\w*") && !JAVA_OPTIONS.contains(each.getKey()))
                        .map(each ->
                                "command export " + each.getKey() + "=" + quoted(each.getValue()) + " 2>/dev/null\n")
                        .collect(Collectors.joining())
                + "cd /; exec " + quoted(installation + "/bin/trestle") + " config check --json --config "
                + quoted(config.toAbsolutePath())
                + (data == null ? "" : " --node " + quoted(data.toAbsolutePath())) + "\n";
    }

    private static String quoted(Object word) {
        return "'" + word.toString().replace("'", "'\\''") + "'";
    }
}
