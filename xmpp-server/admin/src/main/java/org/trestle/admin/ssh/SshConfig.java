package org.trestle.admin.ssh;

import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.Options;

/**
 * The SSH options.
 *
 * @param port the SSH port, or 0 if SSH is disabled
 */
public record SshConfig(int port) {
    public static SshConfig read(Options options) throws ConfigurationException {
        return new SshConfig(options.optionalListenPort("trestle.listen.ssh"));
    }
}
