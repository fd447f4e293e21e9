package org.trestle.node.shell;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/** Reads files on the operator's side, with the operator's permissions and working directory. */
final class OwnFiles {
    /** The maximum number of bytes that are read at once from a file that may not fit into memory. */
    static final int PIECE = 1 << 20;

    private OwnFiles() {}

    static byte[] read(String name) throws Refusal {
        byte[] content;
        try {
            if (name.equals("-")) {
                content = System.in.readNBytes(ConsoleFrames.LIMIT + 1);
            } else {
                Path path = Typed.path(name);
                if (Files.isDirectory(path)) {
                    throw new Refusal(name.concat(" is a directory, not a file"));
                }
                if (Files.size(path) > ConsoleFrames.LIMIT) {
                    throw new Refusal(name.concat(" is larger than 16 MiB"));
                }
                content = Files.readAllBytes(path);
            }
        } catch (NoSuchFileException missing) {
            throw new Refusal("there is no file ".concat(name).concat(" here"), missing);
        } catch (AccessDeniedException denied) {
            throw new Refusal("no permission to read ".concat(name), denied);
        } catch (IOException unreadable) {
            throw new Refusal(
                    name.concat(" cannot be read: ").concat(String.valueOf(unreadable.getMessage())), unreadable);
        }
        if (content.length > ConsoleFrames.LIMIT) {
            throw new Refusal("standard input is larger than 16 MiB");
        }
        return content;
    }

    /** Returns a chunk of a file that may be large, or an empty array at the end of the file. */
    static byte[] piece(String name, long from) throws Refusal {
        Path path = Typed.path(name);
        if (Files.isDirectory(path)) {
            throw new Refusal(name.concat(" is a directory, not a file"));
        }
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ)) {
            ByteBuffer piece = ByteBuffer.allocate((int) Math.max(0, Math.min(PIECE, file.size() - from)));
            int read = 0;
            while (piece.hasRemaining() && read >= 0) {
                read = file.read(piece, from + piece.position());
            }
            return Arrays.copyOf(piece.array(), piece.position());
        } catch (NoSuchFileException missing) {
            throw new Refusal("there is no file ".concat(name).concat(" here"), missing);
        } catch (AccessDeniedException denied) {
            throw new Refusal("no permission to read ".concat(name), denied);
        } catch (IOException unreadable) {
            throw new Refusal(
                    name.concat(" cannot be read: ").concat(String.valueOf(unreadable.getMessage())), unreadable);
        }
    }
}
