package org.trestle.runtime.shell;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Explains why no node answers in a data directory, as far as the current user can find out, and suggests a command.
 */
final class UnreachableNodeDiagnosis {
    /** Lists all Unix sockets of the host with their paths. Every user may read it. */
    private static final Path SOCKETS = Path.of("/proc/net/unix");

    private UnreachableNodeDiagnosis() {}

    static String explain(String program, Path directory, Path socket) throws IOException {
        if (isForbidden(directory, socket)) {
            Path firstInaccessible = firstInaccessible(directory);
            String owner = Files.getOwner(firstInaccessible == null ? socket : firstInaccessible)
                    .getName();
            return explainOtherOwner(program, directory, owner, listens(socket));
        }
        if (NodeProcessProbe.isLocked(directory)) {
            return NodeProcessProbe.describeNoConsole(directory)
                    .concat(": ")
                    .concat(NodeProcessProbe.NO_CONSOLE_REMEDY);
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
                .concat(NodeStartCommandHint.of(directory))
                .concat("\", or select another node with --node DIR");
    }

    /** Returns whether the current user lacks the permission to reach the socket. */
    static boolean isForbidden(Path directory, Path socket) {
        return firstInaccessible(directory) != null || (Files.exists(socket) && !Files.isWritable(socket));
    }

    static String explainOtherOwner(String program, Path directory, String owner, boolean runs) {
        String command = "sudo -u ".concat(owner).concat(" ").concat(program).concat(" ");
        if (!directory.toString().equals(CommandLineClient.DEFAULT_DIRECTORY)) {
            command = command.concat("--node ").concat(directory.toString()).concat(" ");
        }
        String explanation = runs
                ? "the node in ".concat(directory.toString()).concat(" is running, but accepts commands only from ")
                : "whether a node runs in ".concat(directory.toString()).concat(" can be checked only by ");
        String allowedUsers = owner.equals("root") ? owner : owner.concat(" and root");
        return explanation
                .concat(allowedUsers)
                .concat("; type: ")
                .concat(command)
                .concat("…");
    }

    /** Returns the first directory in the path that the current user may not enter, or null. */
    private static @Nullable Path firstInaccessible(Path directory) {
        Path prefix = directory.getRoot();
        for (Path name : directory) {
            prefix = prefix.resolve(name);
            if (Files.isDirectory(prefix) && !Files.isExecutable(prefix)) {
                return prefix;
            }
        }
        return null;
    }

    /** The list has the name under which the node has bound its socket, and either name may contain a link. */
    static boolean listens(Path socket) {
        try {
            for (String line : new String(Files.readAllBytes(SOCKETS), StandardCharsets.UTF_8).split("\n", -1)) {
                int name = line.indexOf(" /");
                if (name >= 0
                        && line.endsWith("/".concat(socket.getFileName().toString()))
                        && isInSameDirectory(socket, Path.of(line.substring(name + 1)))) {
                    return true;
                }
            }
            return false;
        } catch (IOException unknown) {
            return false;
        }
    }

    private static boolean isInSameDirectory(Path one, Path other) {
        try {
            return Files.isSameFile(one.resolveSibling(""), other.resolveSibling(""));
        } catch (IOException inaccessible) {
            return false;
        }
    }
}
