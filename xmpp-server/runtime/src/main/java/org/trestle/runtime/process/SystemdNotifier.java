package org.trestle.runtime.process;

import java.io.IOException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies systemd that the program is ready, if its unit has {@code Type=notify}. "systemctl start" then returns when
 * commands are accepted, and fails if startup fails. This runs {@code systemd-notify}, because Java cannot write to a
 * Unix datagram socket.
 */
public final class SystemdNotifier {
    private static final Logger log = LoggerFactory.getLogger(SystemdNotifier.class);

    /** The exit code for a configuration error, as defined in sysexits.h. */
    private static final int EX_CONFIG = 78;

    private SystemdNotifier() {}

    /**
     * Returns the exit code for an invalid configuration: 1 by default, or 78 (EX_CONFIG) if the systemd unit sets
     * {@code TRESTLE_EX_CONFIG=1}. The distinct code lets systemd avoid useless restarts.
     */
    public static int configurationExitCode() {
        return "1".equals(System.getenv("TRESTLE_EX_CONFIG")) ? EX_CONFIG : 1;
    }

    public static void ready() {
        send("--ready", SystemdNotifier::warn);
    }

    /** Sets the line that "systemctl status" shows. */
    public static void status(String text) {
        send("--status=" + text, reason -> log.warn("cannot report the status to systemd: {}", reason));
    }

    private static void send(String argument, Consumer<String> onFailure) {
        if (System.getenv("NOTIFY_SOCKET") == null) {
            return;
        }
        try {
            new ProcessBuilder("systemd-notify", argument)
                    .inheritIO()
                    .start()
                    .onExit()
                    .thenAccept(ended -> {
                        if (ended.exitValue() != 0) {
                            onFailure.accept("systemd-notify exited with status " + ended.exitValue());
                        }
                    });
        } catch (IOException missing) {
            onFailure.accept(String.valueOf(missing.getMessage()));
        }
    }

    private static void warn(String reason) {
        log.warn(
                "cannot notify systemd that startup is complete, so it will stop this program: {}; "
                        + "set Type=exec in the unit",
                reason);
    }
}
