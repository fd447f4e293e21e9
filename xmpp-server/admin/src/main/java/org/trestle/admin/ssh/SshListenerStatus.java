package org.trestle.admin.ssh;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.shell.ConsoleException;

/** The SSH port, its state and the host key of this node. Thread-safe. */
public final class SshListenerStatus {
    static {
        // Keep the SSH library from registering Bouncy Castle as a provider for the whole JVM. The property must be set
        // before the library loads.
        System.setProperty("org.apache.sshd.security.provider.BC.useNamed", "false");
    }

    static final String OPEN = "open";
    static final String NO_ACCOUNTS = "closed: no account has SSH access";

    private final int port;
    private final Path data;
    private final Object lock = new Object();
    private @Nullable HostKey key;
    private volatile String state;

    /** @param data the node's data directory, which contains the host key */
    public SshListenerStatus(SshConfig config, Path data) {
        this.port = config.port();
        this.data = data;
        this.state = port == 0 ? "closed: trestle.listen.ssh is null" : NO_ACCOUNTS;
    }

    int port() {
        return port;
    }

    /** Returns the host key, generating it if it does not exist. */
    HostKey key() throws ConsoleException {
        synchronized (lock) {
            if (key == null) {
                key = HostKey.in(data);
            }
            return key;
        }
    }

    /** Returns whether the port is open or, if it is closed, the reason. */
    String state() {
        return state;
    }

    void setState(String now) {
        state = now;
    }
}
