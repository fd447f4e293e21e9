package org.trestle.runtime.shell;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A file that the client writes for the node, with the operator's permissions and readable only by the operator. It is
 * written under a temporary name and then renamed.
 */
final class OperatorFileWriter {
    private static final String UNFINISHED = ".part";

    private final String name;
    private final Path target;
    private final Path temporary;
    private final FileChannel channel;
    private @Nullable String failure;

    private OperatorFileWriter(String name, Path target, Path temporary, FileChannel channel) {
        this.name = name;
        this.target = target;
        this.temporary = temporary;
        this.channel = channel;
    }

    static OperatorFileWriter open(String name, boolean replace) throws TerminalException {
        Path target = Path.of(name);
        if (Files.isDirectory(target)) {
            throw new TerminalException(name.concat(" is a directory, not a file"));
        }
        if (!replace && Files.exists(target)) {
            throw new TerminalException(
                    name.concat(" already exists; choose another name, or add --force to replace it"));
        }
        Path temporary = target.resolveSibling(target.getFileName().toString().concat(UNFINISHED));
        try {
            // Delete any temporary file that an interrupted command has left behind.
            Files.deleteIfExists(temporary);
            return new OperatorFileWriter(
                    name,
                    target,
                    temporary,
                    FileChannel.open(
                            temporary,
                            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))));
        } catch (AccessDeniedException | FileAlreadyExistsException denied) {
            throw new TerminalException("no permission to write ".concat(temporary.toString()), denied);
        } catch (NoSuchFileException missing) {
            throw new TerminalException("there is no directory for ".concat(name), missing);
        } catch (IOException unwritable) {
            throw new TerminalException(writeFailure(name, unwritable), unwritable);
        }
    }

    private static String writeFailure(String name, IOException cause) {
        return name.concat(" cannot be written: ").concat(String.valueOf(cause.getMessage()));
    }

    /**
     * Appends content to the file. A write failure is reported later by {@link #finish}, because the node sends the
     * content without waiting for replies.
     */
    void write(ByteBuffer part) {
        try {
            while (part.hasRemaining() && failure == null) {
                channel.write(part);
            }
        } catch (IOException unwritable) {
            failure = writeFailure(name, unwritable);
        }
    }

    /** Completes the file and returns its absolute path. */
    String finish() throws TerminalException {
        if (failure != null) {
            throw new TerminalException(failure);
        }
        try {
            channel.force(true);
            channel.close();
            Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            return target.toAbsolutePath().toString();
        } catch (IOException unwritable) {
            throw new TerminalException(writeFailure(name, unwritable), unwritable);
        }
    }

    /** Closes the file, and deletes its temporary copy if {@link #finish} has not completed it. */
    void end() throws IOException {
        channel.close();
        Files.deleteIfExists(temporary);
    }
}
