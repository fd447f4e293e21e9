package org.trestle.runtime.shell;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Builds the shell command that error messages suggest for starting a node. For a packaged installation, it starts the
 * service, which has its own configuration and user. Running the node as another user would leave files in the data
 * directory that keep the service from starting.
 */
public final class NodeStartCommandHint {
    /** The configuration file of a node that was installed from the package. */
    public static final Path PACKAGED = Path.of("/etc/trestle/trestle.conf");

    /** This directory exists while systemd is running. */
    private static final Path SYSTEMD = Path.of("/run/systemd/system");

    private NodeStartCommandHint() {}

    /** Returns the command that starts a node installed from the package. */
    public static String packaged() throws IOException {
        Path directory = Path.of(CommandLineClient.DEFAULT_DIRECTORY);
        String owner = Files.isDirectory(directory) ? Files.getOwner(directory).getName() : "trestle";
        return packaged(Files.isDirectory(SYSTEMD), owner, user());
    }

    static String packaged(boolean isService, String owner, String currentUser) {
        return isService
                ? "systemctl start trestle"
                : as(owner, currentUser).concat("trestle run --config ").concat(PACKAGED.toString());
    }

    /** Returns the command that starts the node in the data directory. */
    static String of(Path directory) throws IOException {
        if (directory.toString().equals(CommandLineClient.DEFAULT_DIRECTORY) && Files.exists(PACKAGED)) {
            return packaged();
        }
        String owner = Files.isDirectory(directory) ? Files.getOwner(directory).getName() : user();
        return as(owner, user()).concat("trestle run");
    }

    /**
     * Returns the {@code runuser} prefix that runs a command as the owner of the data directory. Returns an empty
     * string if the owner is the current user or root. A node never needs to run as root, and a directory that root
     * owns may still be writable through its group.
     */
    private static String as(String owner, String currentUser) {
        return owner.equals(currentUser) || owner.equals("root")
                ? ""
                : "runuser -u ".concat(owner).concat(" -- ");
    }

    private static String user() {
        return System.getProperty("user.name");
    }
}
