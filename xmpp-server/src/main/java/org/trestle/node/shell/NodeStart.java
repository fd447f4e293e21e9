package org.trestle.node.shell;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * What starts a node: that of a package has a configuration, a user and a service of its own, and would not start any more once
 * another user's node has left files in its directory.
 */
public final class NodeStart {
    /** Where packages have the configuration of their node. */
    public static final Path PACKAGED = Path.of("/etc/trestle/trestle.conf");

    /** There while systemd runs. */
    private static final Path SYSTEMD = Path.of("/run/systemd/system");

    private NodeStart() {}

    /** The command for the node of a package. */
    public static String packaged() throws IOException {
        Path directory = Path.of(ConsoleClient.DEFAULT_DIRECTORY);
        String owner = Files.isDirectory(directory) ? Files.getOwner(directory).getName() : "trestle";
        return packaged(Files.isDirectory(SYSTEMD), owner, user());
    }

    static String packaged(boolean isService, String owner, String asking) {
        return isService
                ? "systemctl start trestle"
                : as(owner, asking).concat("trestle run --config ").concat(PACKAGED.toString());
    }

    /** The command for the node in this data directory. */
    static String of(Path directory) throws IOException {
        if (directory.toString().equals(ConsoleClient.DEFAULT_DIRECTORY) && Files.exists(PACKAGED)) {
            return packaged();
        }
        String owner = Files.isDirectory(directory) ? Files.getOwner(directory).getName() : user();
        return as(owner, user()).concat("trestle run");
    }

    /** Nothing when it is who asks. Nor when it is root: a volume may be root's and lent to a group, and no node needs to be root. */
    private static String as(String owner, String asking) {
        return owner.equals(asking) || owner.equals("root")
                ? ""
                : "runuser -u ".concat(owner).concat(" -- ");
    }

    private static String user() {
        return System.getProperty("user.name");
    }
}
