package org.trestle.node;

import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells systemd that this program serves, where its unit waits for that ({@code Type=notify}): then "systemctl start" ends when
 * commands are answered, and fails when the program does not start. Java cannot write to the kind of socket that systemd reads.
 */
final class ServiceManager {
    private static final Logger log = LoggerFactory.getLogger(ServiceManager.class);

    /** Of sysexits.h. */
    private static final int EX_CONFIG = 78;

    private ServiceManager() {}

    /** The exit code for a configuration that is refused: 1, unless a unit wants to tell it from what another start may cure. */
    static int wrongConfiguration() {
        return "1".equals(System.getenv("TRESTLE_EX_CONFIG")) ? EX_CONFIG : 1;
    }

    static void ready() {
        if (System.getenv("NOTIFY_SOCKET") == null) {
            return;
        }
        try {
            new ProcessBuilder("systemd-notify", "--ready")
                    .inheritIO()
                    .start()
                    .onExit()
                    .thenAccept(ended -> {
                        if (ended.exitValue() != 0) {
                            complain("systemd-notify ended with " + ended.exitValue());
                        }
                    });
        } catch (IOException missing) {
            complain(String.valueOf(missing.getMessage()));
        }
    }

    private static void complain(String why) {
        log.warn("systemd does not hear that this program serves, and will end it: {}; give its unit Type=exec", why);
    }
}
