package org.trestle.runtime.process;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.shell.CommandLineClient;
import org.trestle.runtime.shell.NodeStartCommandHint;

/** Keeps root from creating files that the node's own user cannot open, and explains such files if they exist. */
public final class DataDirectoryOwnership {
    private static final String ROOT = "root";

    private DataDirectoryOwnership() {}

    /**
     * Refuses to start the node as root if the data directory belongs to another user.
     *
     * <p>Root is still allowed if the cluster state in the directory already belongs to root, except in the data
     * directory of the packaged system service.
     *
     * @param user the current user
     * @param runCommand the command line that started the node
     */
    public static void requireOwner(Path data, String user, InstallationEnvironment installation, String runCommand)
            throws StartException {
        if (!user.equals(ROOT) || installation.isContainer() || !Files.isDirectory(data)) {
            return;
        }
        try {
            String owner = Files.getOwner(data).getName();
            boolean isService = installation.isPackage() && data.equals(Path.of(CommandLineClient.DEFAULT_DIRECTORY));
            Path state = data.resolve("cluster");
            boolean hasRunAsRoot =
                    Files.exists(state) && Files.getOwner(state).getName().equals(ROOT);
            if (!owner.equals(ROOT) && (isService || !hasRunAsRoot)) {
                throw new StartException("the data directory " + data + " belongs to " + owner
                        + ", and a node that runs as root would leave files in it that " + owner
                        + " cannot open; nothing was changed. Run \""
                        + (isService ? NodeStartCommandHint.packaged() : "runuser -u " + owner + " -- " + runCommand)
                        + "\" instead");
            }
        } catch (IOException unreadable) {
            throw new StartException(
                    "cannot determine the owner of the data directory " + data + ": " + unreadable.getMessage(),
                    unreadable);
        }
    }

    /**
     * Returns the error message for a failed node start. If the start failed because access to a file was denied, the
     * message explains why and how to fix it.
     */
    public static String explain(StartException failed, Path data, String user) {
        String message = String.valueOf(failed.getMessage());
        String denied = deniedFile(failed);
        if (denied == null) {
            return message;
        }
        try {
            if (Path.of(denied).startsWith(data)
                    && Files.getOwner(data).getName().equals(user)) {
                Path real = Files.isSymbolicLink(data) ? data.toRealPath() : data; // "chown -R" follows no link.
                return "permission denied: the user " + user + " cannot open " + denied + describeOwner(Path.of(denied))
                        + ". This happens after a node or a restore has run as another user, such as root. Run this "
                        + "as root: \"chown -R " + user + ": " + real + " && chmod -R u+rwX " + real + "\"";
            }
        } catch (IOException unknownOwner) {
            return message;
        }
        return message.equals(denied)
                ? "permission denied: the user " + user + " cannot open " + denied + describeOwner(Path.of(denied))
                        + "; give that user access to it, or run the node as the owner of " + data
                : message;
    }

    /**
     * Returns the file to which access was denied, or null if the failure has another cause. The JDK reports this as an
     * {@link AccessDeniedException} or a {@link FileNotFoundException}, and libraries wrap both.
     */
    private static @Nullable String deniedFile(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof AccessDeniedException denied) {
                return denied.getFile();
            }
            String message = String.valueOf(cause.getMessage());
            String suffix = " (Permission denied)";
            if (cause instanceof FileNotFoundException && message.endsWith(suffix)) {
                return message.substring(0, message.length() - suffix.length());
            }
        }
        return null;
    }

    /** Names the owner of the file, or of the nearest directory above it that can be examined. */
    private static String describeOwner(Path file) {
        Path visible = file;
        while (visible != null && !Files.exists(visible)) {
            visible = visible.getParent();
        }
        try {
            return visible == null
                    ? ""
                    : " (" + (visible.equals(file) ? "it" : visible) + " belongs to "
                            + Files.getOwner(visible).getName() + ")";
        } catch (IOException exception) {
            return "";
        }
    }
}
