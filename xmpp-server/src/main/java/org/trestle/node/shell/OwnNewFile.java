package org.trestle.node.shell;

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
final class OwnNewFile {
    private static final String UNFINISHED = ".part";

    private final String name;
    private final Path place;
    private final Path aside;
    private final FileChannel channel;
    private @Nullable String failure;

    private OwnNewFile(String name, Path place, Path aside, FileChannel channel) {
        this.name = name;
        this.place = place;
        this.aside = aside;
        this.channel = channel;
    }

    static OwnNewFile open(String name, boolean replace) throws Refusal {
        Path place = Typed.path(name);
        if (Files.isDirectory(place)) {
            throw new Refusal(name.concat(" is a directory, not a file"));
        }
        if (!replace && Files.exists(place)) {
            throw new Refusal(name.concat(" already exists; choose another name, or add --force to replace it"));
        }
        Path aside = place.resolveSibling(place.getFileName().toString().concat(UNFINISHED));
        try {
            Files.deleteIfExists(aside); // An interrupted command may have left it.
            return new OwnNewFile(
                    name,
                    place,
                    aside,
                    FileChannel.open(
                            aside,
                            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
                            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))));
        } catch (AccessDeniedException | FileAlreadyExistsException denied) {
            throw new Refusal("no permission to write ".concat(aside.toString()), denied);
        } catch (NoSuchFileException missing) {
            throw new Refusal("there is no directory for ".concat(name), missing);
        } catch (IOException unwritable) {
            throw new Refusal(cannot(name, unwritable), unwritable);
        }
    }

    private static String cannot(String name, IOException why) {
        return name.concat(" cannot be written: ").concat(String.valueOf(why.getMessage()));
    }

    /** A failure is reported by {@link #finish}, because the node does not wait for a response to each part. */
    void write(ByteBuffer part) {
        try {
            while (part.hasRemaining() && failure == null) {
                channel.write(part);
            }
        } catch (IOException unwritable) {
            failure = cannot(name, unwritable);
        }
    }

    /** Completes the file and returns its absolute path. */
    String finish() throws Refusal {
        if (failure != null) {
            throw new Refusal(failure);
        }
        try {
            channel.force(true);
            channel.close();
            Files.move(aside, place, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            return Typed.name(place);
        } catch (IOException unwritable) {
            throw new Refusal(cannot(name, unwritable), unwritable);
        }
    }

    /** Deletes the file if it is unfinished. */
    void end() throws IOException {
        channel.close();
        Files.deleteIfExists(aside);
    }
}
