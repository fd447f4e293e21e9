package org.trestle.node.shell;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Explains why no node answers in a data directory, as far as the current user can find out, and suggests a command.
 */
final class Absence {
    /** Lists all Unix sockets of the host with their paths. Every user may read it. */
    private static final Path SOCKETS = Path.of("/proc/net/unix");

    private Absence() {}

    static String why(String program, Path directory, Path socket) throws IOException {
        Path closed = closed(directory);
        if (closed != null || (Files.exists(socket) && !Files.isWritable(socket))) {
            String owner = Files.getOwner(closed == null ? socket : closed).getName();
            return foreign(program, directory, owner, listens(socket));
        }
        String reason = " (nothing answers on its admin.sock: it stopped or was killed)";
        if (!Files.isDirectory(directory)) {
            reason = " (there is no such directory)";
        } else if (!Files.exists(socket)) {
            reason = " (no admin.sock)";
        }
        return "no node is running in "
                .concat(directory.toString())
                .concat(reason)
                .concat(": start it with \"")
                .concat(NodeStart.of(directory))
                .concat("\", or select another node with --node DIR");
    }

    static String foreign(String program, Path directory, String owner, boolean runs) {
        String again = "sudo -u ".concat(owner).concat(" ").concat(program).concat(" ");
        if (!directory.toString().equals(ConsoleClient.DEFAULT_DIRECTORY)) {
            again = again.concat("--node ").concat(directory.toString()).concat(" ");
        }
        String truth = runs
                ? "the node in ".concat(directory.toString()).concat(" is running, but accepts commands only from ")
                : "whether a node runs in ".concat(directory.toString()).concat(" can be checked only by ");
        String who = owner.equals("root") ? owner : owner.concat(" and root");
        return truth.concat(who).concat("; type: ").concat(again).concat("…");
    }

    /** Returns the first directory in the path that the current user may not enter, or null. */
    private static @Nullable Path closed(Path directory) {
        Path way = directory.getRoot();
        for (Path name : directory) {
            way = way.resolve(name);
            if (Files.isDirectory(way) && !Files.isExecutable(way)) {
                return way;
            }
        }
        return null;
    }

    static boolean listens(Path socket) {
        try {
            String all = new String(Files.readAllBytes(SOCKETS), StandardCharsets.UTF_8);
            return all.contains(" ".concat(socket.toString()).concat("\n"));
        } catch (IOException unknown) {
            return false;
        }
    }
}
